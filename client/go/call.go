package henge

import (
	"cmp"
	"context"
	"time"

	"google.golang.org/grpc/codes"
)

// A call that has waited for its turn doesn't begin in the last of so many parts of its time. It then fails as not
// applied, instead of with an unknown outcome.
const termParts = 5

// A Call tells a [Hook] which call begins.
type Call struct {
	// Operation is one of get, put, delete, put_if, delete_if, update, touch, persist, increment, get_many, put_many,
	// delete_many, transact, scan, range, count_range, delete_range, execute, lock, unlock and create_bucket.
	Operation string
	Bucket    string
}

// Hook has the function `begin` run before each call, in the caller's goroutine and with the caller's context. Unless
// it returns nil, the function that it returns runs after the call and all its retries, with the call's error. An
// update, a batch, a page, the count or the delete of a range, and a wait for a lock each count as one call. Watches
// and renewals don't count.
func Hook(begin func(context.Context, Call) (end func(error))) Option {
	return func(s *settings) { s.hook = begin }
}

// perform runs the body of a public call between the two halves of the hook, unless the client is closing.
func perform[T any](ctx context.Context, c *Client, operation string, body func() (T, error)) (result T, err error) {
	gate := &c.cluster.calls
	if operation == "lock" {
		gate = &c.cluster.lockCalls
	}
	// The work that a lock protects may end while the client closes, and must then be able to release the lock.
	isAdmitted := gate.enter(operation == "unlock")
	if isAdmitted {
		defer gate.leave()
	}
	if c.hook != nil {
		if end := c.hook(ctx, Call{operation, c.bucketName()}); end != nil {
			err = errBrokenOff // The body's own result replaces this, unless the body panics.
			defer func() { end(err) }()
		}
	}
	if !isAdmitted {
		return result, closedError()
	}
	return body()
}

var errBrokenOff = unknown(codes.Internal, "a function of the program has panicked during the call")

// reading and writing are like perform. Their result has Facts also beside an error, so that no use of it panics.
func (c *Client) reading(ctx context.Context, operation string, body func() (Read, error)) (Read, error) {
	read, err := perform(ctx, c, operation, body)
	read.Facts = orNoFacts(read.Facts)
	return read, err
}

func (c *Client) writing(ctx context.Context, operation string, body func() (Receipt, error)) (Receipt, error) {
	receipt, err := perform(ctx, c, operation, body)
	receipt.Facts = orNoFacts(receipt.Facts)
	return receipt, err
}

func (s *settings) bucketName() string { return cmp.Or(s.bucket, defaultBucket) }

// A term is the time that a call has for all its requests.
type term struct {
	begun, deadline time.Time
	isUnderWay      bool // True once the call has had its first turn.
}

// term returns the term of a call that begins now.
func (s *settings) term(ctx context.Context) term {
	own := termOf(cmp.Or(s.timeout, defaultTimeout))
	if given, ok := ctx.Deadline(); ok && (s.timeout == 0 || given.Before(own.deadline)) {
		own.deadline = given
	}
	return own
}

func termOf(timeout time.Duration) term {
	now := time.Now()
	return term{begun: now, deadline: now.Add(timeout)}
}

func (t term) lastStart() time.Time { return t.deadline.Add(-t.deadline.Sub(t.begun) / termParts) }

// awaitRing returns the ring, for a call whose requests depend on it. A client from [New] may not have one yet.
func (c *Client) awaitRing(ctx context.Context, within term) (*ring, error) {
	if known := c.cluster.ring.Load(); known.Version > 0 {
		return known, nil
	}
	a := attempts{ctx: ctx, cluster: c.cluster, term: within}
	err := a.run(route{traffic: pinned}, func(choice, time.Time) (*failure, error) { return nil, nil })
	return c.cluster.ring.Load(), err
}
