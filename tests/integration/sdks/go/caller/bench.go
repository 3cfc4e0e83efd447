package main

import (
	"bytes"
	"context"
	"math/rand/v2"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"henge"
)

const (
	benchCalls      = 64
	benchKeys       = 10_000
	benchValueBytes = 256
)

func bench(client *henge.Client, puts bool, prefix string, duration time.Duration) int64 {
	keys, value := make([]string, benchKeys), bytes.Repeat([]byte("v"), benchValueBytes)
	for i := range keys {
		keys[i] = prefix + strconv.Itoa(i)
	}
	var succeeded atomic.Int64
	var callers sync.WaitGroup
	end := time.Now().Add(duration)
	for range benchCalls {
		callers.Go(func() {
			for time.Now().Before(end) {
				var err error
				if key := keys[rand.IntN(benchKeys)]; puts {
					_, err = client.Put(context.Background(), key, value)
				} else {
					_, err = client.Get(context.Background(), key)
				}
				if err == nil {
					succeeded.Add(1)
				}
			}
		})
	}
	callers.Wait()
	return succeeded.Load()
}
