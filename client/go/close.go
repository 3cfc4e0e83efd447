package henge

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/codes"
)

const (
	closeTimeout = 5 * time.Second
	// The time of a close for releasing its locks and leaving their queues. It covers a failover and an election.
	releaseTimeout = 2 * time.Second
)

// Close is [Client.Shutdown] with 5 seconds for the calls that are under way. The error is always nil.
func (c *Client) Close() error {
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	c.Shutdown(ctx)
	return nil
}

// Shutdown closes the client and all clients made from it by [Client.With]. It refuses new calls, and ends watches and
// waits for locks at once. It lets the other calls end until the context does. It then ends the contexts of the locks
// that are still held, with a cause that is [ErrClosed]. However early the context has ended, it takes up to 2 seconds
// to release these locks and to leave the queues of others. Then it waits until the connections are closed.
//
// The error is that of the context if Shutdown had to break off a call, and otherwise nil.
func (c *Client) Shutdown(ctx context.Context) error {
	if c == nil || c.cluster == nil { // A program may defer this before it has checked the error of Connect.
		return nil
	}
	cluster := c.cluster
	cluster.calls.isClosed.Store(true)
	cluster.lockCalls.isClosed.Store(true)
	cluster.beginClosing()
	err := cluster.await(ctx, &cluster.calls)
	cluster.closeOnce.Do(func() {
		cluster.releaseLocks()
		cluster.close()
	})
	cluster.log.Flush()
	return err
}

// A gate counts the calls that are under way.
type gate struct {
	calls    atomic.Int64
	isClosed atomic.Bool
	isEmpty  chan struct{} // Signals that the last call has left the closed gate.
}

// enter reports whether a call may begin. Such a call must call leave.
func (g *gate) enter(evenIfClosed bool) bool {
	if g.isClosed.Load() && !evenIfClosed {
		return false
	}
	// The second look catches a close that has counted the calls just before this one.
	if g.calls.Add(1); g.isClosed.Load() && !evenIfClosed {
		g.leave()
		return false
	}
	return true
}

func (g *gate) leave() {
	if g.calls.Add(-1) == 0 && g.isClosed.Load() {
		signal(g.isEmpty)
	}
}

func (c *cluster) await(ctx context.Context, g *gate) error {
	for g.calls.Load() > 0 {
		select {
		case <-g.isEmpty:
		case <-c.life.Done(): // Another goroutine has closed the client.
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

func (c *cluster) releaseLocks() {
	c.mutex.Lock()
	locks := slices.Collect(maps.Keys(c.locks))
	c.mutex.Unlock()
	var releases sync.WaitGroup
	for _, l := range locks {
		l.lose(ErrClosed) // The holder must learn of the loss before another client can get the lock.
		releases.Go(func() {
			// A failed precondition says that the lock is gone already.
			if err := l.release(releaseTimeout); err != nil && refusalOf(err) != codes.FailedPrecondition {
				c.log.Add(l.life, slog.LevelWarn, "henge: the close could not release a lock, which may last for its TTL",
					"bucket", l.client.bucketName())
			}
		})
	}
	ctx, cancel := context.WithTimeout(context.Background(), releaseTimeout)
	defer cancel()
	c.await(ctx, &c.lockCalls)
	releases.Wait()
}

func (c *cluster) close() {
	// Goroutines start only from others of the group, or under a mutex before their context or link has ended. So none
	// can start once the wait below has seen the last one end.
	c.mutex.Lock()
	c.end()
	c.mutex.Unlock()
	c.goroutines.Wait()
}

// untilClosing returns the context of a watch or of a wait for a lock, which ends as soon as the client begins to
// close.
func (c *cluster) untilClosing(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	stop := context.AfterFunc(c.closing, func() { cancel(errClosing) })
	if c.closing.Err() != nil {
		cancel(errClosing)
	}
	return ctx, func() {
		stop()
		cancel(nil)
	}
}

var errClosing error = closedError()
