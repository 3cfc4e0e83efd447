package henge_test

import (
	"context"
	"errors"
	"io"
	"iter"
	"log/slog"
	"math/rand/v2"
	"net"
	"os"
	"reflect"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"henge"
)

const patience = 30 * time.Second

var (
	linearizable = henge.Bucket("linearizable")
	typed        = henge.Bucket("typed")
	quiet        = henge.Logger(slog.New(slog.DiscardHandler))
)

func endpoints(t *testing.T) []string {
	if os.Getenv("HENGE_ENDPOINTS") == "" {
		t.Fatal("HENGE_ENDPOINTS names no nodes: run these tests with tests/integration/sdks/sdk_test.py go")
	}
	return strings.Split(os.Getenv("HENGE_ENDPOINTS"), ",")
}

func connectTo(t *testing.T, addresses []string, options ...henge.ConnectOption) *henge.Client {
	options = append([]henge.ConnectOption{henge.Timeout(patience), henge.ConnectTimeout(patience), quiet}, options...)
	client := must(henge.Connect(t.Context(), strings.Join(addresses, ","), options...))
	t.Cleanup(func() { client.Close() })
	return client
}

// begin returns a client, and a key that no other test or run has.
func begin(t *testing.T, options ...henge.ConnectOption) (*henge.Client, string) {
	t.Parallel()
	return connectTo(t, endpoints(t), options...), t.Name() + strconv.Itoa(rand.Int())
}

func must[T any](result T, err error) T {
	if err != nil {
		panic(err)
	}
	return result
}

func errorOf[T any](_ T, err error) error { return err }

func equal[T any](t *testing.T, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Fatalf("got %v, want %v", got, want)
	}
}

func fails(t *testing.T, err error, words string, kinds ...error) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), words) {
		t.Fatalf("got the error %v, want one about %q", err, words)
	}
	for _, kind := range kinds {
		if !errors.Is(err, kind) {
			t.Fatalf("the error %q is not %q", err, kind)
		}
	}
}

func text(state henge.State) string {
	var values []string
	for _, value := range state.Values {
		values = append(values, string(value))
	}
	return strings.Join(values, "|")
}

func held(t *testing.T, client *henge.Client, key string, options ...henge.Option) string {
	return text(must(client.Get(t.Context(), key, options...)).State)
}

func firstError[T any](items iter.Seq2[T, error]) error {
	for _, err := range items {
		if err != nil {
			return err
		}
	}
	return nil
}

func until(t *testing.T, what string, ready func() bool) {
	t.Helper()
	for end := time.Now().Add(patience); !ready(); time.Sleep(time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("%s did not come within %v", what, patience)
		}
	}
}

// A relay passes connections on to a node. It can break them, and delay or hold back the answers.
type relay struct {
	address  string
	delay    atomic.Int64
	isBroken atomic.Bool
	answers  sync.RWMutex // The relay holds back answers while a test holds this lock.
	open     sync.Map     // For each connection, whether the relay drops its answers.
}

func newRelay(t *testing.T, target string) *relay {
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	t.Cleanup(func() { listener.Close() })
	r := &relay{address: listener.Addr().String()}
	go func() {
		for near, err := listener.Accept(); err == nil; near, err = listener.Accept() {
			go r.serve(near, target)
		}
	}()
	return r
}

func (r *relay) serve(near net.Conn, target string) {
	defer near.Close()
	if r.open.Store(near, false); r.isBroken.Load() {
		return
	}
	far := must(net.Dial("tcp", target))
	go func() {
		io.Copy(far, near)
		far.Close()
	}()
	buffer := make([]byte, 1<<16)
	for size, err := far.Read(buffer); err == nil; size, err = far.Read(buffer) {
		time.Sleep(time.Duration(r.delay.Load()))
		if isMuted, _ := r.open.Load(near); isMuted == true {
			continue
		}
		r.answers.RLock()
		near.Write(buffer[:size])
		r.answers.RUnlock()
	}
}

// mute drops all further answers on the open connections, as if their node had frozen behind a load balancer.
func (r *relay) mute() {
	for near := range r.open.Range {
		r.open.Store(near, true)
	}
}

func (r *relay) cut() {
	r.isBroken.Store(true)
	for near := range r.open.Range {
		near.(net.Conn).Close()
	}
}

// relayed returns a client that reaches only the first node, through the relay.
func relayed(t *testing.T, options ...henge.ConnectOption) (*henge.Client, *relay) {
	r := newRelay(t, endpoints(t)[0])
	return connectTo(t, []string{r.address}, append(options, henge.EndpointsOnly())...), r
}

type lineWriter func(line string)

func (w lineWriter) Write(line []byte) (int, error) {
	w(string(line))
	return len(line), nil
}

func logTo(write lineWriter) henge.ConnectOption {
	return henge.Logger(slog.New(slog.NewTextHandler(write, nil)))
}

func receive[T any](t *testing.T, values <-chan T) (value T) {
	t.Helper()
	select {
	case value = <-values:
	case <-time.After(patience):
		t.Fatalf("nothing came within %v", patience)
	}
	return value
}

func ended() context.Context {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	return ctx
}
