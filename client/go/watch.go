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

// Watch yields the state of a key if it exists, and then after each change. A slow reader misses states in between, but
// never the last. Once it has begun, it outlasts the loss of any node, and keeps a copy of its keys for that.
//
// It ends with the loop, or with an error such as that of its context.
func (c *Client) Watch(ctx context.Context, key string, options ...Option) iter.Seq2[State, error] {
	return c.With(options...).watch(ctx, key, false)
}

// WatchPrefix is like [Client.Watch], for all keys that begin with the prefix.
func (c *Client) WatchPrefix(ctx context.Context, prefix string, options ...Option) iter.Seq2[State, error] {
	return c.With(options...).watch(ctx, prefix, true)
}

type watcher struct {
	client   *Client
	request  *pb.WatchRequest
	yield    func(State, error) bool
	present  map[string]State
	unnamed  map[string]State // The present snapshot has not named these yet.
	beginBy  time.Time        // It is zero once a snapshot has ended.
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

// run returns nil if the loop of the caller has ended.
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

// follow reads the watch at one node.
func (w *watcher) follow(ctx context.Context, to choice) *failure {
	ctx, cancel := context.WithCancel(to.outgoing(ctx))
	defer cancel()
	patience := watchSilenceMax
	if !w.beginBy.IsZero() && to.hasOthers { // A silent node must not use up the time for the beginning.
		patience = min(patience, max(time.Until(w.beginBy)/2, w.client.cluster.failoverTimeout))
	}
	silence := time.AfterFunc(patience, cancel)
	defer silence.Stop()
	stream, err := to.kv.Watch(ctx, w.request)
	for err == nil {
		var reply *pb.WatchReply
		if reply, err = stream.Recv(); err == nil {
			silence.Stop() // The time that the caller takes says nothing about the node.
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

// apply yields only what is news, because each new connection begins with a snapshot.
func (w *watcher) apply(state State) bool {
	known := w.present[state.Key]
	if slices.EqualFunc(known.Values, state.Values, bytes.Equal) && (known.Version == state.Version || !state.Exists()) {
		return true
	}
	delete(w.present, state.Key)
	if state.Exists() {
		kept := State{Version: state.Version}
		for _, value := range state.Values {
			kept.Values = append(kept.Values, bytes.Clone(value)) // The caller may change its own.
		}
		w.present[state.Key] = kept
	}
	return w.yield(state, nil)
}
