// Checks go-redis. Arguments: plain or cluster, and the ports of three nodes.
package main

import (
	"context"
	"fmt"
	"log"
	"os"

	"github.com/redis/go-redis/v9"
)

func connect(node int) redis.UniversalClient {
	address := "127.0.0.1:" + os.Args[2+node]
	if os.Args[1] == "cluster" {
		return redis.NewClusterClient(&redis.ClusterOptions{Addrs: []string{address}})
	}
	return redis.NewClient(&redis.Options{Addr: address})
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Panic(err)
	}
	return value
}

func same(got, wanted any) {
	if fmt.Sprint(got) != fmt.Sprint(wanted) {
		log.Panicf("got %v, wanted %v", got, wanted)
	}
}

func main() {
	ctx := context.Background()
	one, two := connect(0), connect(1)
	same(must(one.Command(ctx).Result())["get"].ReadOnly, true)
	same(one.Get(ctx, "go").Err(), redis.Nil)

	increment := func(pipe redis.Pipeliner) error { return pipe.HIncrBy(ctx, "go", "a", 1).Err() }
	must(one.TxPipelined(ctx, increment))
	same(one.Watch(ctx, func(tx *redis.Tx) error {
		must(two.Pipelined(ctx, increment))
		_, err := tx.TxPipelined(ctx, increment)
		return err
	}, "go"), redis.TxFailedErr)
	same(must(two.HGetAll(ctx, "go").Result()), map[string]string{"a": "2"})
	same(must(redis.NewScript("return redis.call('hlen', KEYS[1])").Run(ctx, two, []string{"go"}).Int()), 1)

	subscriber := connect(2).Subscribe(ctx, "go")
	must(subscriber.Receive(ctx))
	same(must(one.Publish(ctx, "go", "hello").Result()), 1)
	same(must(subscriber.ReceiveMessage(ctx)).Payload, "hello")
}
