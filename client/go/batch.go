package henge

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"google.golang.org/grpc/codes"

	"henge/internal/pb"
)

const (
	batchCallsMax = 256
	// batchBytesMax bounds the bytes that a batch has in flight. More would only delay the other calls of the client,
	// such as the renewals of its locks.
	batchBytesMax = 32 << 20
	// A node reads at most so many keys at one instant.
	snapshotKeysMax = 1000
)

// A BatchError holds the error of each failed key of a batch. The batch still returns the results of the other keys.
type BatchError struct {
	Failed map[string]error
	first  error
}

func (e *BatchError) Error() string {
	return fmt.Sprintf("%v; %d keys of the batch have failed, see BatchError.Failed", e.first, len(e.Failed))
}

func (e *BatchError) add(key string, err error) {
	if e.Failed[key] = err; e.first == nil {
		e.first = err
	}
}

// Is matches the error of the first key that failed, and matches [ErrOutcomeUnknown] if the outcome of any key is
// unknown. It never matches [ErrNotApplied], because other keys may have been written.
func (e *BatchError) Is(target error) bool {
	for _, err := range e.Failed {
		if target == ErrOutcomeUnknown && errors.Is(err, target) {
			return true
		}
	}
	return target != ErrNotApplied && errors.Is(e.first, target)
}

// GetMany reads many keys concurrently, with one request each. The first failure ends the batch with a [*BatchError].
//
// In a typed bucket, one request reads 2 to 1,000 keys with up to 4 MiB of values at one instant, if they have one hash
// tag or the bucket is a together one. Facts.Snapshot of each Read tells whether it has. [Timeout] bounds each request,
// and the context all of them.
func (c *Client) GetMany(ctx context.Context, keys []string, options ...Option) (map[string]Read, error) {
	c = c.With(options...)
	return performBatch(ctx, c, "get_many", keys, func() (map[string]Read, error) {
		if c.mayReadAtOnce(keys) {
			return c.getAtOnce(ctx, distinct(keys))
		}
		return c.getEach(ctx, keys)
	})
}

func (c *Client) getEach(ctx context.Context, keys []string) (map[string]Read, error) {
	return forEach(keys, batchCallsMax, func(key string) (Read, error) { return c.get(ctx, key) })
}

// mayReadAtOnce reports whether a node may be able to read the keys at one instant. For a bucket that the client
// doesn't know yet, only the node can tell.
func (c *Client) mayReadAtOnce(keys []string) bool {
	isUnsendable := func(key string) bool { return checkKey(key, 1) != nil }
	if len(keys) < 2 || len(keys) > snapshotKeysMax || slices.ContainsFunc(keys, isUnsendable) {
		return false
	}
	bucket := c.cluster.ring.Load().bucket(c.bucket)
	hasOtherTag := func(key string) bool { return tagOf(key) != tagOf(keys[0]) }
	return bucket == nil || (bucket.Kind == "typed" && (bucket.Home != nil || !slices.ContainsFunc(keys, hasOtherTag)))
}

// getAtOnce reads the keys with one request. If the node can't serve that, it gets them one by one.
func (c *Client) getAtOnce(ctx context.Context, keys []string) (map[string]Read, error) {
	m := &pb.Request{Op: pb.Op_OP_GET_MANY}
	for _, key := range keys {
		m.Items = append(m.Items, &pb.Item{Key: []byte(key)})
	}
	reply, err := c.newRequest(ctx, c.term(ctx), keys[0], m).send()
	switch refusalOf(err) {
	case codes.InvalidArgument, codes.NotFound, codes.FailedPrecondition, codes.Unimplemented:
		return c.getEach(ctx, keys)
	}
	if err == nil && len(reply.Results) != len(keys) {
		err = notApplied(codes.Internal, "the node has sent %d results for %d keys: get them one by one",
			len(reply.Results), len(keys))
	}
	reads, failures := make(map[string]Read, len(keys)), &BatchError{Failed: map[string]error{}}
	for i, key := range keys {
		if err != nil {
			failures.add(key, err)
		} else if one := reply.Results[i]; answersGet(one) {
			reads[key] = readOf(key, one)
		} else {
			failures.add(key, notApplied(codes.Code(one.Code), "%s", one.Message))
		}
	}
	if failures.first != nil {
		return reads, failures
	}
	return reads, nil
}

// PutMany writes many keys concurrently, not atomically. It fails as [Client.GetMany] does.
func (c *Client) PutMany(ctx context.Context, values map[string][]byte, options ...Option) (map[string]Receipt, error) {
	calls := batchCallsMax
	for _, value := range values {
		calls = min(calls, batchBytesMax/max(len(value), 1))
	}
	c = c.With(options...)
	return batch(ctx, c, "put_many", slices.Collect(maps.Keys(values)), max(calls, 1), func(key string) (Receipt, error) {
		return c.replace(ctx, key, pb.Op_OP_PUT, values[key], c.ttlMs())
	})
}

// DeleteMany deletes many keys concurrently, not atomically. It fails as [Client.GetMany] does.
func (c *Client) DeleteMany(ctx context.Context, keys []string, options ...Option) (map[string]Receipt, error) {
	c = c.With(options...)
	return batch(ctx, c, "delete_many", keys, batchCallsMax, func(key string) (Receipt, error) {
		return c.replace(ctx, key, pb.Op_OP_DELETE, nil, nil)
	})
}

func batch[T any](ctx context.Context, c *Client, operation string, keys []string, callsMax int,
	call func(key string) (T, error)) (map[string]T, error) {
	return performBatch(ctx, c, operation, keys, func() (map[string]T, error) { return forEach(keys, callsMax, call) })
}

func performBatch[T any](ctx context.Context, c *Client, operation string, keys []string,
	body func() (map[string]T, error)) (map[string]T, error) {
	results, err := perform(ctx, c, operation, body)
	if results == nil { // The client is closed. Callers look into a BatchError for that, too.
		return forEach(keys, 1, func(string) (none T, _ error) { return none, err })
	}
	return results, err
}

func distinct(keys []string) []string { return slices.Compact(slices.Sorted(slices.Values(keys))) }

func forEach[T any](keys []string, callsMax int, call func(key string) (T, error)) (map[string]T, error) {
	keys = distinct(keys)
	results, failures := make(map[string]T, len(keys)), &BatchError{Failed: map[string]error{}}
	var mutex sync.Mutex
	var workers sync.WaitGroup
	for range min(len(keys), callsMax) {
		workers.Go(func() {
			mutex.Lock()
			defer mutex.Unlock()
			// No further key is sent after a failure, because each one might wait for a whole timeout.
			for len(keys) > 0 && failures.first == nil {
				key := keys[0]
				keys = keys[1:]
				mutex.Unlock()
				result, err := call(key)
				mutex.Lock()
				if err == nil {
					results[key] = result
				} else {
					failures.add(key, err)
				}
			}
		})
	}
	if workers.Wait(); failures.first == nil {
		return results, nil
	}
	for _, key := range keys {
		failures.Failed[key] = notApplied(codes.Unavailable,
			"the key was not sent, because another one has failed: send it again")
	}
	return results, failures
}
