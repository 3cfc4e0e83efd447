// The caller makes calls with the Go SDK for sdk_test.py. ../README.md has its protocol.
package main

import (
	"bufio"
	"bytes"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"runtime"
	"runtime/pprof"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"henge"
)

const (
	benchCalls      = 64
	benchKeys       = 10_000
	benchValueBytes = 256
	closePoll       = 5 * time.Millisecond
)

var lastReceipt henge.Receipt

func main() {
	input := bufio.NewReader(os.Stdin)
	var ms time.Duration
	if _, err := fmt.Fscan(input, &ms); err != nil || len(os.Args) < 2 {
		panic("give the endpoints as an argument, and the failover timeout as the first line")
	}
	goroutines := runtime.NumGoroutine()
	client, err := henge.Connect(context.Background(), os.Args[1],
		append(settings(), henge.FailoverTimeout(ms*time.Millisecond))...)
	if err != nil {
		fmt.Println(codeOf(err), err)
		os.Exit(1)
	}
	defer client.Close()
	fmt.Println("OK")
	var last error
	for name, bucket, key := "", "", ""; ; {
		if _, err := fmt.Fscan(input, &name, &bucket, &key, &ms); err != nil {
			return
		}
		ctx, cancel := context.WithTimeout(context.Background(), ms*time.Millisecond)
		switch name {
		case "message":
			fmt.Println(strings.ReplaceAll(fmt.Sprint(last), "\n", " "))
		case "context":
			fmt.Println(hex.EncodeToString(lastReceipt.Seen))
		case "close":
			client.Close()
			fmt.Println(leftBehind(ctx, goroutines))
		case "bench-put", "bench-get":
			fmt.Println(bench(client.With(henge.Bucket(bucket)), name == "bench-put", key, ms*time.Millisecond))
		default:
			if err := call(ctx, client.With(henge.Bucket(bucket)), name, key); err == nil {
				fmt.Println("ok")
			} else if last = err; errors.Is(err, henge.ErrNotApplied) {
				fmt.Println("not-applied", codeOf(err))
			} else {
				fmt.Println("unknown", codeOf(err))
			}
		}
		cancel()
	}
}

func settings() (options []henge.ConnectOption) {
	for _, setting := range os.Args[2:] {
		switch name, value, _ := strings.Cut(setting, "="); name {
		case "ca":
			options = append(options, henge.TLSFiles(value, "", ""))
		case "token":
			options = append(options, henge.Token(value))
		case "endpoints_only":
			options = append(options, henge.EndpointsOnly())
		default:
			panic("there is no setting " + name)
		}
	}
	return options
}

// codeOf spells the code as google.rpc.Code does.
func codeOf(err error) string {
	var failed *henge.Error
	if !errors.As(err, &failed) {
		panic(err)
	}
	name := strings.Replace(failed.Code.String(), "Canceled", "Cancelled", 1)
	return strings.ToUpper(regexp.MustCompile(`\B[A-Z]`).ReplaceAllString(name, "_$0"))
}

func call(ctx context.Context, client *henge.Client, name, key string) (err error) {
	two := []byte("2")
	switch name {
	case "get":
		_, err = client.Get(ctx, key)
	case "put":
		_, err = client.Put(ctx, key, two)
	case "blind-put":
		_, err = client.PutOver(ctx, key, two, nil)
	case "delete":
		_, err = client.Delete(ctx, key)
	case "increment":
		_, err = client.Increment(ctx, key, 1)
	case "put-if-absent":
		_, err = client.PutIf(ctx, key, two, henge.Absent())
	case "put-twice":
		var first henge.Receipt
		if first, err = client.PutOver(ctx, key, two, nil); err == nil {
			_, err = client.PutOver(ctx, key, []byte("3"), first.Seen)
		}
	case "put-if-unchanged":
		var read henge.Read
		if read, err = client.Get(ctx, key); err == nil {
			_, err = client.PutIf(ctx, key, two, henge.Unchanged(read.Seen))
		}
	case "append":
		_, err = client.Update(ctx, key, func(now henge.Read) ([]byte, error) {
			value, err := now.Value()
			return append(value, '+'), err
		})
	case "append-to-1":
		_, err = client.Update(ctx, key, func(now henge.Read) ([]byte, error) {
			if string(now.Values[0]) != "1" {
				return nil, henge.KeepKey
			}
			return []byte("1+"), nil
		})
	case "write", "write-over", "write-if", "delete-over", "touch":
		lastReceipt, err = write(ctx, client, name, strings.Split(key+"==", "="))
	case "add":
		cart, item, _ := strings.Cut(key, "=")
		_, err = client.Update(ctx, cart, func(now henge.Read) ([]byte, error) {
			return union(append(now.Values, []byte(item)))
		}, henge.Resolver(union))
	default:
		_, err = client.Execute(ctx, []string{name, key})
	}
	return err
}

func write(ctx context.Context, client *henge.Client, name string, words []string) (henge.Receipt, error) {
	key, value := words[0], []byte(words[1])
	seen, err := hex.DecodeString(words[2])
	if err != nil {
		panic(err)
	}
	switch name {
	case "write":
		return client.Put(ctx, key, value)
	case "write-over":
		return client.PutOver(ctx, key, value, seen)
	case "write-if":
		return client.PutIf(ctx, key, value, henge.Unchanged(seen))
	case "delete-over":
		return client.DeleteSeen(ctx, key, seen)
	}
	return client.Touch(ctx, key, henge.TTL(time.Hour))
}

func union(lists [][]byte) ([]byte, error) {
	items := strings.Split(string(bytes.Join(lists, []byte(","))), ",")
	slices.Sort(items)
	return []byte(strings.Join(slices.Compact(items), ",")), nil
}

// leftBehind waits for gRPC's goroutines to end. It returns the stacks of all goroutines if some remain.
func leftBehind(ctx context.Context, before int) string {
	for runtime.NumGoroutine() > before {
		if time.Sleep(closePoll); ctx.Err() != nil {
			var stacks strings.Builder
			pprof.Lookup("goroutine").WriteTo(&stacks, 1)
			return strings.Join(strings.Fields(stacks.String()), " ")
		}
	}
	return "ok"
}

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
