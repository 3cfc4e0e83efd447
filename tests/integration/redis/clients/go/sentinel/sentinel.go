// Checks that go-redis finds a node through the sentinels at the given ports, and keeps working after the test has
// killed that node.
package main

import (
	"context"
	"fmt"
	"log"
	"os"

	"github.com/redis/go-redis/v9"
)

func main() {
	var sentinels []string
	for _, port := range os.Args[1:] {
		sentinels = append(sentinels, "127.0.0.1:"+port)
	}
	client := redis.NewFailoverClient(&redis.FailoverOptions{MasterName: "mymaster", SentinelAddrs: sentinels})
	if err := client.Set(context.Background(), "sentinel", "go", 0).Err(); err != nil {
		log.Fatal(err)
	}
	fmt.Println("connected")
	fmt.Scanln()
	if value, err := client.Get(context.Background(), "sentinel").Result(); value != "go" {
		log.Fatal(value, err)
	}
}
