package henge

import (
	"bytes"
	"cmp"
	"context"
	"iter"
	"maps"
	"slices"
	"time"

	"google.golang.org/grpc/codes"

	"henge/internal/pb"
)

const (
	watchSilenceMax = 6 * time.Second // A node sends something every 2 seconds.
	watchPause      = 50 * time.Millisecond
	watchPauseMax   = time.Second
)

// Watch yields the state of a key if the key exists, and then its state after each change. A slow reader misses
// intermediate states, but never the last. Once the watch has begun, it survives the loss of any node. It keeps a copy
// of its keys to find out what changed meanwhile.
//
// The watch ends when the caller leaves the loop, or with an error such as that of its context.
func (c *Client) Watch(ctx context.Context, key string, options ...Option) iter.Seq2[State, error] {
	return c.With(options...).watch(ctx, key, false)
}

// WatchPrefix is like [Client.Watch], for all keys that begin with the prefix.
func (c *Client) WatchPrefix(ctx context.Context, prefix string, options ...Option) iter.Seq2[State, error] {
	return c.With(options...).watch(ctx, prefix, true)
}

type watcher struct {
	client  *Client
	request *pb.WatchRequest
	yield   func(State, error) bool
	present map[string]State
	// The known keys that the incoming snapshot has not listed yet. Those left at its end were deleted.
	unnamed map[string]State
	// The deadline for the next part of the first snapshot. Zero once that snapshot is complete.
	beginBy  time.Time
	failures int
}

func (c *Client) watch(ctx context.Context, key string, isPrefix bool) iter.Seq2[State, error] {
	return func(yield func(State, error) bool) {
		w := watcher{client: c, request: &pb.WatchRequest{Bucket: c.bucket, Key: []byte(key), Prefix: isPrefix},
			yield: yield, present: map[string]State{}, beginBy: c.deadline(context.Background())}
		if err := cmp.Or(c.check(), checkKey(key, oneIf(!isPrefix))); err != nil {
			yield(State{}, err)
		} else if err := w.run(ctx); err != nil {
			yield(State{}, err)
		}
	}
}

// run reads the watch from one node, and moves to another node after each failure. It returns nil once the caller has
// left its range loop.
func (w *watcher) run(ctx context.Context) error {
	cluster := w.client.cluster
	for tried := []string(nil); ; w.failures++ {
		to, why := cluster.choose(route{traffic: pinned}, &tried, time.Now())
		if why == nil {
			if why = w.follow(ctx, to); why == nil {
				return nil
			}
		}
		code := w.client.codeWithoutVersion(why.code, w.failures)
		if err := cluster.interruption(ctx); err != nil {
			return err
		} else if ctx.Err() != nil {
			return notApplied(codes.DeadlineExceeded, "the watch has ended with its context").because(context.Cause(ctx))
		} else if !isTransient(code) || (!w.beginBy.IsZero() && time.Now().After(w.beginBy)) {
			return notApplied(code, "%s", why.message)
		}
		cluster.sleep(ctx, min(time.Duration(w.failures)*watchPause, watchPauseMax))
	}
}

// follow reads the watch from one node until the stream fails. It returns nil once the caller has left its range loop.
func (w *watcher) follow(ctx context.Context, to choice) *failure {
	ctx, cancel := context.WithCancel(to.outgoing(ctx))
	defer cancel()
	patience := watchSilenceMax
	if !w.beginBy.IsZero() && to.hasOthers { // A silent node must not use up the time for the first snapshot.
		patience = min(patience, max(time.Until(w.beginBy)/2, w.client.cluster.failoverTimeout))
	}
	silence := time.AfterFunc(patience, cancel)
	defer silence.Stop()
	stream, err := to.kv.Watch(ctx, w.request)
	for err == nil {
		var reply *pb.WatchReply
		if reply, err = stream.Recv(); err == nil {
			silence.Stop() // The time that the caller spends on a reply does not count as the node's silence.
			if !w.take(reply) {
				return nil
			}
			silence.Reset(watchSilenceMax)
		}
	}
	if !silence.Stop() {
		err = context.DeadlineExceeded
	}
	return to.failureOf(err)
}

func (w *watcher) take(reply *pb.WatchReply) bool {
	if reply.BeginsSnapshot {
		w.unnamed = maps.Clone(w.present)
	}
	for _, change := range reply.Changes {
		delete(w.unnamed, string(change.Key))
		if !w.apply(State{string(change.Key), change.Values, change.Version}) {
			return false
		}
	}
	if reply.EndsSnapshot {
		for key := range w.unnamed {
			if !w.apply(State{Key: key}) {
				return false
			}
		}
		w.unnamed, w.beginBy, w.failures = nil, time.Time{}, 0
	} else if !w.beginBy.IsZero() && len(reply.Changes) > 0 {
		w.beginBy = w.client.deadline(context.Background())
	}
	return true
}

// apply yields a key's state only if it differs from the state last yielded, because each new connection starts with a
// snapshot of all watched keys.
func (w *watcher) apply(state State) bool {
	known := w.present[state.Key]
	if slices.EqualFunc(known.Values, state.Values, bytes.Equal) && (known.Version == state.Version || !state.Exists()) {
		return true
	}
	delete(w.present, state.Key)
	if state.Exists() {
		kept := State{Version: state.Version}
		for _, value := range state.Values {
			kept.Values = append(kept.Values, bytes.Clone(value)) // The caller may change the value that it gets.
		}
		w.present[state.Key] = kept
	}
	return w.yield(state, nil)
}
