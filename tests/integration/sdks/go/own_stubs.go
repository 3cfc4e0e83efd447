// This program uses the SDK beside its own stubs of both proto files, which packaging_test.py generates.
package main

import (
	"context"
	"fmt"
	"os"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/anypb"

	stubs "app/henge/v1"
	"henge"
)

func must[T any](result T, err error) T {
	if err != nil {
		panic(err)
	}
	return result
}

func main() {
	ctx := context.Background()
	client := must(henge.Connect(ctx, os.Args[1]))
	defer client.Close()
	must(client.Put(ctx, "stubs", []byte("from the SDK")))

	connection := must(grpc.NewClient(os.Args[1], grpc.WithTransportCredentials(insecure.NewCredentials())))
	defer connection.Close()
	reply := must(stubs.NewKvClient(connection).Get(ctx, &stubs.Request{Key: []byte("stubs")}))
	ring := must(stubs.NewAdminClient(connection).GetRing(ctx, &stubs.RingRequest{}))
	// Protobuf's registry must find the program's own type by its name.
	facts := must(must(anypb.New(reply.Facts)).UnmarshalNew()).(*stubs.Facts)
	fmt.Printf("%s, %s, %d node\n", reply.Values[0], proto.MessageName(facts), len(ring.Nodes))
}
