// The caller makes calls with the Go SDK for sdk_test.py. ../../README.md has its protocol.
package main

import (
	"bufio"
	"context"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"log/slog"
	"os"
	"runtime"
	"runtime/pprof"
	"strings"
	"sync"
	"time"

	"henge"
)

const closePoll = 5 * time.Millisecond

// A caller is a client, with what the lines of its input have left behind.
type caller struct {
	client         *henge.Client
	goroutines     int // Those that the process had without the client.
	hooked, logged lines
	background     tally
	locks          sync.Map // Of *henge.Lock, by name.
	watches        map[string]*watch
	lastResult     any
	lastError      error
	lastReceipt    henge.Receipt
}

func main() {
	input := bufio.NewReader(os.Stdin)
	var ms time.Duration
	if _, err := fmt.Fscan(input, &ms); err != nil || len(os.Args) < 2 {
		panic("give the endpoints as an argument, and the failover timeout as the first line")
	}
	c := &caller{goroutines: runtime.NumGoroutine(), watches: map[string]*watch{}}
	if err := c.connect(os.Args[1], os.Args[2:], ms*time.Millisecond); err != nil {
		fmt.Println(codeOf(err), err)
		os.Exit(1)
	}
	defer c.client.Close()
	fmt.Println("OK")
	for name, bucket, key := "", "", ""; ; {
		if _, err := fmt.Fscan(input, &name, &bucket, &key, &ms); err != nil {
			return
		}
		fmt.Println(c.answer(name, bucket, key, ms*time.Millisecond))
	}
}

func (c *caller) connect(endpoints string, settings []string, failover time.Duration) (err error) {
	given := map[string]string{}
	for _, setting := range settings {
		name, value, _ := strings.Cut(setting, "=")
		given[name] = value
	}
	options := append(credentials(given), henge.FailoverTimeout(failover), henge.Hook(c.hook),
		henge.Logger(slog.New(logHandler{&c.logged})))
	if given["endpoints_only"] != "" {
		options = append(options, henge.EndpointsOnly())
	}
	if given["lazy"] != "" {
		c.client, err = henge.New(endpoints, options...)
	} else {
		c.client, err = henge.Connect(context.Background(), endpoints, options...)
	}
	return err
}

func credentials(given map[string]string) (options []henge.ConnectOption) {
	text := func(name string) []byte {
		if given[name] == "" {
			return nil
		}
		return must(os.ReadFile(given[name]))
	}
	inMemory := given["in_memory"] != ""
	if given["ca"] != "" && inMemory {
		options = append(options, henge.TLSPEM(text("ca"), text("cert"), text("key")))
	} else if given["ca"] != "" {
		options = append(options, henge.TLSFiles(given["ca"], given["cert"], given["key"]))
	}
	switch file := given["token_file"]; {
	case given["token"] != "":
		options = append(options, henge.Token(given["token"]))
	case file != "" && inMemory:
		options = append(options, henge.TokenFunc(func(context.Context) (string, error) {
			token, err := os.ReadFile(file)
			return string(token), err
		}))
	case file != "":
		options = append(options, henge.TokenFile(file))
	}
	return options
}

func (c *caller) answer(name, bucket, key string, timeout time.Duration) any {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	view := c.client.With(henge.Bucket(bucket))
	switch name {
	case "result":
		return jsonOf(c.lastResult)
	case "message":
		return strings.ReplaceAll(fmt.Sprint(c.lastError), "\n", " ")
	case "context":
		return hex.EncodeToString(c.lastReceipt.Seen)
	case "hooked":
		return jsonOf(c.hooked.take())
	case "logged":
		return jsonOf(c.logged.take())
	case "many":
		c.many(view, key, timeout)
		return "ok"
	case "tally":
		return jsonOf(c.background.take(ctx))
	case "close":
		c.client.Close()
		return leftBehind(ctx, c.goroutines)
	case "bench-put", "bench-get":
		return bench(view.With(henge.Hook(nil)), name == "bench-put", key, timeout)
	}
	var result any
	var err error
	if name == "create-bucket" {
		err = c.client.CreateBucket(ctx, bucket, henge.BucketConfig{Kind: key})
	} else {
		result, err = c.call(ctx, view, name, key)
	}
	if receipt, ok := result.(henge.Receipt); ok {
		c.lastReceipt, result = receipt, nil
	}
	if c.lastResult = result; err != nil {
		c.lastError = err
		c.lastResult, _ = result.(lasting)
	}
	return endingOf(err)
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

func jsonOf(value any) string { return string(must(json.Marshal(value))) }

func must[T any](result T, err error) T {
	if err != nil {
		panic(err)
	}
	return result
}
