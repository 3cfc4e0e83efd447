package henge

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"google.golang.org/grpc/codes"

	"henge/internal/pb"
)

const (
	renewalsPerTTL = 3
	// The client counts the lock as lost for the last tenth of its TTL. This margin allows for clock drift, and gives
	// the application time to stop.
	marginsPerTTL = 10
	nodeWaitMax   = 5 * time.Second
	// The time to answer, beyond the time that the node may wait for the lock. It covers an election and a write.
	lockAnswerTime = time.Second
	leaveTimeout   = time.Second
	overtakePause  = 200 * time.Millisecond
	lockPause      = 20 * time.Millisecond
	lockPauseMax   = 160 * time.Millisecond
)

// A Lock is held in a linearizable bucket. A goroutine renews it until [Lock.Unlock].
type Lock struct {
	client        *Client
	name          string
	ttl           time.Duration
	holder, token uint64
	mayBeListed   bool // True if a node may have recorded this client as the lock's holder or as a waiter.
	life          context.Context
	end           context.CancelCauseFunc

	mutex        sync.Mutex
	trustedUntil time.Time
}

// Lock waits for a lock until the context ends. The context has no effect on the lock once it is held. The error is
// [ErrLockHeld] if another client still has the lock at the deadline. The ttl is how long the lock outlives a holder
// that has died.
func (c *Client) Lock(ctx context.Context, name string, ttl time.Duration, options ...Option) (*Lock, error) {
	return c.With(options...).lock(ctx, name, nil, ttl, true)
}

// TryLock is like [Client.Lock], but takes only a free lock.
func (c *Client) TryLock(ctx context.Context, name string, ttl time.Duration, options ...Option) (*Lock, error) {
	return c.With(options...).lock(ctx, name, nil, ttl, false)
}

// Campaign is like [Client.Lock], for an election: reads and watches of the name show the value of the winner.
func (c *Client) Campaign(ctx context.Context, name string, value []byte, ttl time.Duration,
	options ...Option) (*Lock, error) {
	return c.With(options...).lock(ctx, name, value, ttl, true)
}

// Token returns the fencing token, which is greater than the token of each earlier holder. The protected resource
// should refuse a token below the greatest that it has seen.
func (l *Lock) Token() uint64 { return l.token }

// Context returns a context that ends when the lock is released or lost. A loss ends it with the cause [ErrLockLost], a
// tenth of the TTL before another client can get the lock.
func (l *Lock) Context() context.Context { return l.life }

// Held reports whether the lock is still held. It checks the clock, so it is right even after a pause of the process.
func (l *Lock) Held() bool {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if !time.Now().Before(l.trustedUntil) {
		l.lose("it was not renewed within its TTL")
	}
	return l.life.Err() == nil
}

// Unlock releases the lock, even if the context has ended. The error is [ErrLockLost] if the lock was lost before.
// Unlock succeeds if no node answers, because the lock has protected the work and expires with its TTL.
func (l *Lock) Unlock(ctx context.Context) error {
	wasHeld := l.Held()
	if l.end(nil); context.Cause(l.life) != context.Canceled {
		return context.Cause(l.life)
	} else if !wasHeld {
		return nil // The lock was already released.
	}
	err := l.release(ctx, min(cmp.Or(l.client.timeout, defaultTimeout), l.ttl))
	if refusalOf(err) == codes.FailedPrecondition {
		return fmt.Errorf("%w: %q: %v", ErrLockLost, l.name, err)
	}
	return nil
}

func (l *Lock) lose(why any) { l.end(fmt.Errorf("%w: %q: %v", ErrLockLost, l.name, why)) }

func (l *Lock) release(ctx context.Context, timeout time.Duration) error {
	m := &pb.Request{Op: pb.Op_OP_UNLOCK, Holder: l.holder, Version: l.token}
	_, err := l.client.newRequest(context.WithoutCancel(ctx), time.Now().Add(timeout), l.name, m).send()
	return err
}

func (c *Client) lock(ctx context.Context, name string, value []byte, ttl time.Duration, waits bool) (*Lock, error) {
	if err := cmp.Or(c.check(), checkKey(name, 1), checkValues(value)); err != nil {
		return nil, err
	} else if ttl <= 0 {
		return nil, invalid("the TTL of the lock is %v: give a time above 0, such as 10 seconds", ttl)
	}
	l := &Lock{client: c, name: name, ttl: ttl, holder: rand.Uint64() | 1}
	asked, err := l.acquire(ctx, value, waits)
	if err != nil {
		// Give up the lock, or this client's place in the queue of waiters. If that fails, both expire with the TTL.
		// The release may reach the node before the Lock call does, so a refused release is repeated once.
		if l.mayBeListed && refusalOf(l.release(ctx, leaveTimeout)) == codes.FailedPrecondition {
			c.cluster.sleep(context.WithoutCancel(ctx), overtakePause)
			l.release(ctx, leaveTimeout)
		}
		return nil, err
	}
	l.life, l.end = context.WithCancelCause(context.WithoutCancel(ctx))
	l.confirm(asked)
	c.cluster.mutex.Lock()
	defer c.cluster.mutex.Unlock()
	if err := c.cluster.interruption(l.life); err != nil {
		return nil, err
	}
	c.cluster.goroutines.Go(func() { l.keep(asked) })
	return l, nil
}

// acquire waits for the lock. It returns the time at which the successful request was sent.
func (l *Lock) acquire(ctx context.Context, value []byte, waits bool) (asked time.Time, err error) {
	cluster, tried, pause := l.client.cluster, []string(nil), time.Duration(0)
	deadline, isBounded := ctx.Deadline()
	if !waits {
		deadline, isBounded = l.client.deadline(ctx), true
	}
	var held *Error
	for {
		if err := cluster.interruption(ctx); err != nil {
			return asked, err
		}
		asked = time.Now()
		limit := lockAnswerTime + min(l.ttl/renewalsPerTTL, nodeWaitMax)*time.Duration(oneIf(waits))
		if isBounded {
			limit = min(limit, deadline.Sub(asked))
		}
		to, why := cluster.choose(route{l.client.bucket, l.name, pinned}, &tried, asked)
		if why == nil {
			why = l.ask(ctx, to, limit, &pb.Request{Value: value, Wait: waits})
		}
		if why == nil && time.Since(asked) < l.ttl-l.ttl/renewalsPerTTL {
			return asked, nil
		} else if why == nil {
			why = refusal(codes.DeadlineExceeded, "the lock was granted too late for its TTL: give a longer one")
		}
		if why.code == codes.Aborted {
			// Ask the same node again at once, so that this client keeps its place in the queue.
			held, tried, pause = &Error{Code: why.code, Message: why.message, cause: ErrLockHeld}, tried[:len(tried)-1], 0
		}
		isOver := isBounded && time.Until(deadline) < pause+returnMax+to.roundTrip
		switch {
		case held != nil && (!waits || (isOver && (why.code == codes.Aborted || why.cause == silent))):
			return asked, held
		case why.code != codes.Aborted && (isOver || !isTransient(why.code)):
			return asked, cmp.Or(cluster.interruption(ctx), notApplied(why.code, "%s", why.message))
		}
		cluster.sleep(ctx, pause)
		pause = min(pause+lockPause, lockPauseMax)
	}
}

func (l *Lock) ask(ctx context.Context, to choice, limit time.Duration, m *pb.Request) *failure {
	m.Bucket, m.Key, m.Holder, m.TtlMs = l.client.bucket, []byte(l.name), l.holder, milliseconds(l.ttl)
	m.BudgetUs, m.AsksOthers = budgetUs(limit, to.roundTrip), to.hasOthers
	wasListed := l.mayBeListed
	l.mayBeListed = true
	var reply *pb.Reply
	if why := to.call(ctx, limit, func(ctx context.Context) (err error) {
		reply, err = to.kv.Lock(ctx, m)
		return err
	}); why != nil {
		return why
	}
	to.noteVersion(reply.Facts.GetStateVersion())
	if reply.Outcome == pb.Outcome_OUTCOME_NOT_APPLIED && !(m.Wait && reply.Facts.GetNeeded() > 0) {
		l.mayBeListed = wasListed
	}
	if reply.Code != 0 {
		return refusal(to.cluster.codeOfRefusal(codes.Code(reply.Code), reply.Facts.GetStateVersion()), reply.Message)
	}
	l.token = reply.Version
	return nil
}

// confirm extends the time for which the client considers the lock held. That time counts from when the request was
// sent, because the node may have started the TTL right then.
func (l *Lock) confirm(asked time.Time) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	l.trustedUntil = asked.Add(l.ttl - l.ttl/marginsPerTTL)
}

// keep renews the lock until it is released or lost. No other goroutine changes trustedUntil, so keep reads that field
// without the mutex.
func (l *Lock) keep(asked time.Time) {
	for due := asked.Add(l.ttl / renewalsPerTTL); ; {
		l.client.cluster.sleep(l.life, min(time.Until(due), time.Until(l.trustedUntil)))
		if asked = time.Now(); !l.Held() {
			return
		}
		m := &pb.Request{Op: pb.Op_OP_RENEW, Holder: l.holder, Version: l.token, TtlMs: milliseconds(l.ttl)}
		_, err := l.client.newRequest(l.life, l.trustedUntil, l.name, m).send()
		switch code := refusalOf(err); {
		case err == nil && l.Held(): // A lock that has once counted as lost stays lost.
			l.confirm(asked)
			due = asked.Add(l.ttl / renewalsPerTTL)
		case err != nil && (code == codes.FailedPrecondition || code == codes.NotFound ||
			l.client.cluster.life.Err() != nil || time.Until(l.trustedUntil) < attemptMin):
			l.lose(err)
		default:
			due = time.Now().Add(l.ttl / marginsPerTTL)
		}
	}
}
