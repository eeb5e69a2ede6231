// A client of AtollDB in Go, made of the proto alone:
//
//	cd examples/go
//	npx buf generate ../../proto --path ../../proto/atoll/kv
//	go run . 127.0.0.1:7400
package main

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	kvv1 "atolldb/atoll/kv/v1"

	"github.com/OneOfOne/xxhash"
	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/status"
)

const attempts = 4

func main() {
	if len(os.Args) != 2 {
		log.Fatal("usage: go run . HOST:PORT")
	}
	connection, err := grpc.NewClient(os.Args[1],
		grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 10 * time.Second, Timeout: 3 * time.Second}))
	if err != nil {
		log.Fatal(err)
	}
	defer connection.Close()
	if err := run(kvv1.NewKvServiceClient(connection)); err != nil {
		log.Fatal(err)
	}
}

func run(kv kvv1.KvServiceClient) error {
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()

	// A register holds one value.
	profile := &kvv1.Address{Type: kvv1.DataType_DATA_TYPE_REGISTER, Bucket: "profiles", Key: []byte("go")}
	value := &kvv1.Value{Data: []byte(`{"name":"Ada"}`), Encoding: kvv1.ValueEncoding_VALUE_ENCODING_JSON}
	err := write(func(options *kvv1.RequestOptions) error {
		_, err := kv.Put(ctx, &kvv1.PutRequest{Address: profile, Value: value, Options: options})
		return err
	})
	if err != nil {
		return err
	}
	read, err := kv.Get(ctx, &kvv1.GetRequest{Address: profile})
	if err != nil {
		return err
	}
	if !read.Found {
		return fmt.Errorf("what was put is not there")
	}
	fmt.Printf("profile %s\n", read.Values[0].Data)

	// A counter adds up what all regions count.
	views := &kvv1.Address{Type: kvv1.DataType_DATA_TYPE_COUNTER, Bucket: "views", Key: []byte("go")}
	add := &kvv1.Operation{Action: &kvv1.Operation_CounterAdd{CounterAdd: 3}}
	err = write(func(options *kvv1.RequestOptions) error {
		request := &kvv1.UpdateRequest{Address: views, Operations: []*kvv1.Operation{add}, Options: options}
		_, err := kv.Update(ctx, request)
		return err
	})
	if err != nil {
		return err
	}
	counted, err := kv.Get(ctx, &kvv1.GetRequest{Address: views})
	if err != nil {
		return err
	}
	fmt.Printf("views %d\n", counted.Counter)

	// An error says why, for programs too.
	_, err = kv.Get(ctx, &kvv1.GetRequest{})
	if info := errorInfo(err); info != nil {
		fmt.Printf("refused %s %s\n", info.Reason, info.Metadata["field"])
	}

	// Who holds a key: asking one of them saves a hop.
	answer, err := kv.GetLayout(ctx, &kvv1.GetLayoutRequest{})
	if err != nil {
		return err
	}
	at := partition(profile.Bucket, string(profile.Key), answer.Layout.PartitionCount)
	fmt.Printf("partition %d of members %v\n", at, answer.Layout.ReplicaSets[at].Members)
	return nil
}

// write tries again while the answer is that nothing was done, or that the write may have been applied. The request id stays,
// so that no node applies the write a second time. If the last attempt fails, or the deadline of all attempts has passed, the
// write may have been applied: another call of write has a new id, and may apply it again.
func write(call func(*kvv1.RequestOptions) error) error {
	options := &kvv1.RequestOptions{RequestId: make([]byte, 16)}
	rand.Read(options.RequestId)
	for attempt := 1; ; attempt++ {
		err := call(options)
		code := status.Code(err)
		repeated := code == codes.Unavailable || code == codes.DeadlineExceeded || code == codes.Unknown
		if !repeated || attempt == attempts {
			return err
		}
		options.IsRetry = true
		time.Sleep(time.Duration(attempt) * 100 * time.Millisecond)
	}
}

func errorInfo(err error) *errdetails.ErrorInfo {
	for _, detail := range status.Convert(err).Details() {
		if info, ok := detail.(*errdetails.ErrorInfo); ok && info.Domain == "atolldb" {
			return info
		}
	}
	return nil
}

func partition(bucket, key string, count uint32) uint32 {
	if _, after, found := strings.Cut(key, "{"); found {
		if tag, _, closed := strings.Cut(after, "}"); closed && tag != "" {
			key = tag
		}
	}
	bytes := binary.BigEndian.AppendUint32(nil, uint32(len(bucket)))
	return xxhash.Checksum32(append(append(bytes, bucket...), key...)) % count
}
