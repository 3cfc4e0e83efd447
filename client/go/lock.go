package henge

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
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
	leaveTimeout  = time.Second
)

var errNotRenewed = errors.New("it was not renewed within its TTL")

// A Lock is held in a linearizable bucket. A goroutine renews it until [Lock.Unlock]. The nil Lock
// that comes with an error is one that is not held.
type Lock struct {
	client        *Client
	name          string
	ttl           time.Duration
	holder, token uint64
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

// A Leader is the winner of an election, or the holder of a lock.
type Leader struct {
	Value []byte // The value that it has campaigned with.
	Token uint64 // Its fencing token.
}

// Leader returns who leads the election of this name, and whether anybody does. [Client.Watch] shows each change.
func (c *Client) Leader(ctx context.Context, name string, options ...Option) (leader Leader, exists bool, err error) {
	c = c.With(options...)
	read, err := c.reading(ctx, "get", func() (Read, error) {
		read, err := c.get(ctx, name)
		if err == nil && !read.Facts.Linearizable {
			return Read{}, invalid("an election needs a linearizable bucket: name one with the option Bucket")
		}
		return read, err
	})
	if err != nil || !read.Exists() {
		return Leader{}, false, err
	}
	return Leader{read.Values[0], read.Version}, true, nil
}

// Token returns the fencing token, which is greater than the token of each earlier holder. The protected resource
// should refuse a token below the greatest that it has seen.
func (l *Lock) Token() uint64 {
	if l == nil {
		return 0
	}
	return l.token
}

// Context returns a context that ends when the lock is released or lost. A loss ends it with the cause [ErrLockLost], a
// tenth of the TTL before another client can get the lock. After a close of the client, the cause is also [ErrClosed].
func (l *Lock) Context() context.Context {
	if l.wasNeverHeld() {
		ended, end := context.WithCancel(context.Background())
		end()
		return ended
	}
	return l.life
}

func (l *Lock) wasNeverHeld() bool { return l == nil || l.life == nil }

// Held reports whether the lock is still held. It checks the clock, so it is right even after a pause of the process.
func (l *Lock) Held() bool {
	if l.wasNeverHeld() {
		return false
	}
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if !time.Now().Before(l.trustedUntil) {
		l.lose(errNotRenewed)
	}
	return l.life.Err() == nil
}

// Unlock releases the lock, even if the context has ended. The error is [ErrLockLost] if the lock was lost before.
// Unlock succeeds if no node answers, because the lock has protected the work and expires with its TTL.
func (l *Lock) Unlock(ctx context.Context) error {
	if l.wasNeverHeld() {
		return nil
	}
	defer l.unlock() // This does nothing unless the hook has panicked before the release.
	_, err := perform(ctx, l.client, "unlock", func() (none struct{}, err error) { return none, l.unlock() })
	return err
}

func (l *Lock) unlock() error {
	wasHeld := l.Held()
	if l.end(nil); context.Cause(l.life) != context.Canceled {
		return context.Cause(l.life)
	} else if !wasHeld {
		return nil // The lock was already released.
	}
	defer l.delist()
	err := l.release(min(cmp.Or(l.client.timeout, defaultTimeout), l.ttl))
	if refusalOf(err) == codes.FailedPrecondition {
		return fmt.Errorf("%w: %q: %v", ErrLockLost, l.name, err)
	}
	return nil
}

func (l *Lock) lose(why error) { l.end(fmt.Errorf("%w: %q: %w", ErrLockLost, l.name, why)) }

func (l *Lock) release(timeout time.Duration) error {
	m := &pb.Request{Op: pb.Op_OP_UNLOCK, Holder: l.holder, Version: l.token}
	_, err := l.client.newRequest(context.Background(), termOf(timeout), l.name, m).send()
	return err
}

// enlist begins the renewals, and has a close of the client release the lock. It fails if that close has begun.
func (l *Lock) enlist(asked time.Time) error {
	cluster := l.client.cluster
	cluster.mutex.Lock()
	defer cluster.mutex.Unlock()
	if cluster.closing.Err() != nil {
		return closedError()
	}
	cluster.locks[l] = true
	cluster.goroutines.Go(func() { l.keep(asked) })
	return nil
}

func (l *Lock) delist() {
	cluster := l.client.cluster
	cluster.mutex.Lock()
	defer cluster.mutex.Unlock()
	delete(cluster.locks, l)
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
	lastFailure := codes.DeadlineExceeded
	for due := asked.Add(l.ttl / renewalsPerTTL); ; {
		l.client.cluster.sleep(l.life, min(time.Until(due), time.Until(l.trustedUntil)))
		if asked = time.Now(); !l.Held() {
			break
		}
		m := &pb.Request{Op: pb.Op_OP_RENEW, Holder: l.holder, Version: l.token, TtlMs: milliseconds(l.ttl)}
		_, err := l.client.newRequest(l.life, term{begun: asked, deadline: l.trustedUntil}, l.name, m).send()
		lastFailure = cmp.Or(refusalOf(err), codes.DeadlineExceeded)
		switch code := refusalOf(err); {
		case err == nil && l.Held(): // A lock that has once counted as lost stays lost.
			l.confirm(asked)
			due = asked.Add(l.ttl / renewalsPerTTL)
		case err != nil && (code == codes.FailedPrecondition || code == codes.NotFound ||
			time.Until(l.trustedUntil) < attemptMin):
			l.lose(errors.New(err.Error())) // The kind of a renewal's error says nothing about the holder's calls.
		default:
			due = time.Now().Add(l.ttl / marginsPerTTL)
		}
	}
	if errors.Is(context.Cause(l.life), ErrLockLost) && l.client.cluster.closing.Err() == nil {
		l.delist()
		// The node's message may name the key, so only the holder gets it.
		l.client.cluster.log.Add(l.life, slog.LevelWarn, "henge: a lock is lost",
			"bucket", l.client.bucketName(), "code", lastFailure.String())
	}
}
