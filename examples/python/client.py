"""A client of AtollDB in Python, made of the proto alone:

    pip install grpcio grpcio-tools grpcio-status xxhash
    mkdir -p generated
    python3 -m grpc_tools.protoc -I proto --python_out=generated --grpc_python_out=generated proto/atoll/kv/v1/kv.proto
    PYTHONPATH=generated python3 examples/python/client.py 127.0.0.1:7400
"""

import json
import os
import sys
import time

import grpc
import xxhash
from atoll.kv.v1 import kv_pb2 as kv
from atoll.kv.v1 import kv_pb2_grpc
from google.rpc import error_details_pb2
from grpc_status import rpc_status

TIMEOUT_S = 5
ATTEMPTS = 4
KEEPALIVE = [
    ("grpc.keepalive_time_ms", 10_000),
    ("grpc.keepalive_timeout_ms", 3_000),
]
# After the last two, the write may have been applied.
REPEATED = (grpc.StatusCode.UNAVAILABLE, grpc.StatusCode.DEADLINE_EXCEEDED, grpc.StatusCode.UNKNOWN)


def main(endpoint):
    with grpc.insecure_channel(endpoint, options=KEEPALIVE) as channel:
        node = kv_pb2_grpc.KvServiceStub(channel)

        # A register holds one value.
        profile = kv.Address(type=kv.DATA_TYPE_REGISTER, bucket="profiles", key=b"python")
        data = json.dumps({"name": "Ada"}).encode()
        value = kv.Value(data=data, encoding=kv.VALUE_ENCODING_JSON)
        write(node.Put, kv.PutRequest(address=profile, value=value))
        read = node.Get(kv.GetRequest(address=profile), timeout=TIMEOUT_S)
        assert read.found
        print("profile", json.dumps(json.loads(read.values[0].data), separators=(",", ":")))

        # A counter adds up what all regions count.
        views = kv.Address(type=kv.DATA_TYPE_COUNTER, bucket="views", key=b"python")
        write(node.Update, kv.UpdateRequest(address=views, operations=[kv.Operation(counter_add=3)]))
        print("views", node.Get(kv.GetRequest(address=views), timeout=TIMEOUT_S).counter)

        # An error says why, for programs too.
        try:
            node.Get(kv.GetRequest(), timeout=TIMEOUT_S)
        except grpc.RpcError as error:
            info = error_info(error)
            print("refused", info.reason, info.metadata["field"])

        # Who holds a key: asking one of them saves a hop.
        layout = node.GetLayout(kv.GetLayoutRequest(), timeout=TIMEOUT_S).layout
        at = partition(profile.bucket, profile.key, layout.partition_count)
        print("partition", at, "of members", list(layout.replica_sets[at].members))


def write(method, request):
    """Tries again while the answer is that nothing was done, or when none came. The request id stays, so that no node
    applies the write a second time. That also holds if you call this again with the same request after it has failed."""
    request.options.is_retry = bool(request.options.request_id)
    request.options.request_id = request.options.request_id or os.urandom(16)
    for attempt in range(1, ATTEMPTS + 1):
        try:
            reply = method(request, timeout=TIMEOUT_S)
            # The next call with this request is a new write.
            request.options.ClearField("request_id")
            return reply
        except grpc.RpcError as error:
            if error.code() not in REPEATED or attempt == ATTEMPTS:
                raise
        request.options.is_retry = True
        time.sleep(attempt * 0.1)


def error_info(error):
    status = rpc_status.from_call(error)
    for detail in status.details if status else []:
        info = error_details_pb2.ErrorInfo()
        if detail.Unpack(info) and info.domain == "atolldb":
            return info
    return None


def partition(bucket, key, count):
    opened = key.find(b"{")
    closed = key.find(b"}", opened + 1)
    if opened >= 0 and closed > opened + 1:
        key = key[opened + 1 : closed]
    name = bucket.encode()
    return xxhash.xxh32_intdigest(len(name).to_bytes(4, "big") + name + key) % count


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit("usage: client.py HOST:PORT")
    main(sys.argv[1])
