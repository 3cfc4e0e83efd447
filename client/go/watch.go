package henge

import (
	"bytes"
	"cmp"
	"context"
	"iter"
	"log/slog"
	"maps"
	"slices"
	"time"

	"google.golang.org/grpc/codes"

	"henge/internal/pb"
)

const (
	watchPause    = 50 * time.Millisecond
	watchPauseMax = time.Second
	// A watch that has begun outlasts denials for so long if the client can't read its credentials.
	secretsPatience = 10 * time.Second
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

// OnSynced has a watch call the function once, as soon as its loop has had all keys that were present at its start.
// That is before any later change, and also if there are no keys. The function runs in the goroutine of the loop.
func OnSynced(synced func()) Option { return func(s *settings) { s.onSynced = synced } }

type watcher struct {
	client  *Client
	request *pb.WatchRequest
	yield   func(State, error) bool
	present map[string]State
	// The known keys that the incoming snapshot has not listed yet. Those left at its end were deleted.
	unnamed map[string]State
	// The deadline for the next part of the first snapshot. Zero once that snapshot is complete.
	beginBy         time.Time
	failures        int
	denials         denials
	unreadableSince time.Time // When the watch was first denied for credentials that can't be read, or zero.
}

func (c *Client) watch(ctx context.Context, key string, isPrefix bool) iter.Seq2[State, error] {
	return func(yield func(State, error) bool) {
		w := watcher{client: c, request: &pb.WatchRequest{Bucket: c.bucket, Key: []byte(key), Prefix: isPrefix},
			yield: yield, present: map[string]State{}, beginBy: c.term(context.Background()).deadline}
		ctx, cancel := c.cluster.untilClosing(ctx)
		defer cancel()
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
	cluster, begun := w.client.cluster, time.Now()
	for tried := []string(nil); ; w.failures++ {
		to, why := cluster.choose(route{traffic: pinned}, &tried, time.Now())
		if why == nil {
			if why = w.follow(ctx, to); why == nil {
				return nil
			} else if why.isDenial() {
				why = w.denials.judge(ctx, nil, to.link, why)
			}
		}
		if err := cluster.interruption(ctx); err != nil {
			return err
		} else if ctx.Err() != nil {
			return notApplied(codes.DeadlineExceeded, "the watch has ended with its context").because(context.Cause(ctx))
		}
		code := w.client.codeWithoutVersion(why.code, w.failures)
		isFinal := code == why.code && why.isFinal(begun) && !w.awaitsSecrets(why)
		if isFinal || (!w.beginBy.IsZero() && time.Now().After(w.beginBy)) {
			// The node's message may name the key, so only the caller gets it.
			cluster.log.Add(ctx, slog.LevelWarn, "henge: a watch has ended with an error",
				"bucket", w.client.bucketName(), "code", code.String())
			return notApplied(code, "%s", why.message)
		}
		if !why.isFirstOfLink {
			cluster.sleep(ctx, min(time.Duration(w.failures)*watchPause, watchPauseMax))
		}
	}
}

// awaitsSecrets reports whether the watch goes on after a final denial, since new credentials may be readable soon.
func (w *watcher) awaitsSecrets(why *failure) bool {
	if !why.isOfOldSecrets || !w.beginBy.IsZero() {
		return false
	}
	if w.unreadableSince.IsZero() {
		w.unreadableSince = time.Now()
	}
	return time.Since(w.unreadableSince) < secretsPatience
}

// follow reads the watch from one node until it fails there. It returns nil once the caller has left its range loop.
func (w *watcher) follow(ctx context.Context, to choice) *failure {
	watch := to.openWatch(w.request)
	if watch == nil {
		return to.retirement()
	}
	defer watch.close()
	var impatience <-chan time.Time
	if !w.beginBy.IsZero() && to.hasOthers { // A silent node must not use up the time for the first snapshot.
		impatience = time.After(max(time.Until(w.beginBy)/2, w.client.cluster.failoverTimeout))
	}
	frames := watch.stream.frames.Load()
	for watch.next(); ctx.Err() == nil; {
		select {
		case news := <-watch.news:
			if news.why != nil {
				return news.why
			} else if !w.take(ctx, news.reply) {
				return nil
			}
			watch.next()
		case <-impatience:
			if watch.stream.frames.Load() == frames {
				return to.silence(ctx, 0)
			}
		case <-to.retired:
			return to.retirement()
		case <-ctx.Done():
		}
	}
	return to.silence(ctx, 0)
}

// take yields the changes of a reply until ctx ends. It returns false once the caller has left its range loop.
func (w *watcher) take(ctx context.Context, reply *pb.WatchReply) bool {
	if reply.BeginsSnapshot {
		w.unnamed = maps.Clone(w.present)
	}
	for _, change := range reply.Changes {
		if ctx.Err() != nil {
			return true
		}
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
		if !w.beginBy.IsZero() && w.client.onSynced != nil {
			w.client.onSynced()
		}
		w.unnamed, w.beginBy, w.failures = nil, time.Time{}, 0
		w.denials, w.unreadableSince = nil, time.Time{}
	} else if !w.beginBy.IsZero() && len(reply.Changes) > 0 {
		w.beginBy = w.client.term(context.Background()).deadline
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
