/** What atoll/peer/v1/peer.proto says, as protobufjs' JSON. */
export const descriptor = `{
 "nested": {
  "atoll": {
   "nested": {
    "peer": {
     "nested": {
      "v1": {
       "options": {
        "go_package": "atolldb/atoll/peer/v1;peerv1"
       },
       "nested": {
        "PeerService": {
         "methods": {
          "Exchange": {
           "requestType": "ExchangeRequest",
           "requestStream": true,
           "responseType": "ExchangeResponse",
           "responseStream": true
          },
          "Join": {
           "requestType": "JoinRequest",
           "responseType": "JoinResponse"
          }
         }
        },
        "JoinRequest": {
         "fields": {
          "clusterId": {
           "type": "string",
           "id": 1
          },
          "number": {
           "type": "uint32",
           "id": 2
          },
          "nodeId": {
           "type": "string",
           "id": 3
          },
          "region": {
           "type": "string",
           "id": 4
          },
          "zone": {
           "type": "string",
           "id": 5
          },
          "host": {
           "type": "string",
           "id": 6
          },
          "clientAddress": {
           "type": "string",
           "id": 7
          },
          "peerAddress": {
           "type": "string",
           "id": 8
          },
          "adminAddress": {
           "type": "string",
           "id": 9
          },
          "hasStore": {
           "type": "bool",
           "id": 10
          },
          "isOpen": {
           "type": "bool",
           "id": 11
          },
          "featureLevel": {
           "type": "uint32",
           "id": 12
          },
          "storedVersion": {
           "type": "uint64",
           "id": 13
          },
          "storedLayout": {
           "type": "bytes",
           "id": 14
          },
          "origins": {
           "type": "bytes",
           "id": 15
          }
         }
        },
        "JoinResponse": {
         "fields": {
          "nodeId": {
           "type": "string",
           "id": 1
          },
          "layout": {
           "type": "bytes",
           "id": 2
          },
          "isUnconfirmed": {
           "type": "bool",
           "id": 3
          }
         }
        },
        "ExchangeRequest": {
         "fields": {
          "hello": {
           "type": "Hello",
           "id": 1
          },
          "link": {
           "type": "fixed64",
           "id": 2
          },
          "to": {
           "type": "uint32",
           "id": 3
          },
          "takesDeflatedFrames": {
           "type": "bool",
           "id": 4
          }
         }
        },
        "ExchangeResponse": {
         "oneofs": {
          "body": {
           "oneof": [
            "hello",
            "frame",
            "deflatedFrame"
           ]
          }
         },
         "fields": {
          "hello": {
           "type": "Hello",
           "id": 1
          },
          "frame": {
           "type": "bytes",
           "id": 2
          },
          "deflatedFrame": {
           "type": "bytes",
           "id": 3
          }
         }
        },
        "Hello": {
         "fields": {
          "clusterId": {
           "type": "string",
           "id": 1
          },
          "nodeId": {
           "type": "string",
           "id": 2
          },
          "number": {
           "type": "uint32",
           "id": 3
          },
          "incarnation": {
           "type": "uint64",
           "id": 4
          },
          "instance": {
           "type": "fixed64",
           "id": 5
          },
          "protocolVersion": {
           "type": "uint32",
           "id": 6
          },
          "features": {
           "type": "uint32",
           "id": 7
          },
          "layout": {
           "type": "bytes",
           "id": 8
          },
          "origins": {
           "type": "bytes",
           "id": 9
          }
         }
        }
       }
      }
     }
    }
   }
  }
 }
}`;
