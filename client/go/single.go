package henge

import (
	"context"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// A node takes 1,024 calls at once on a connection, and cuts a connection that cancels 2,048 in a second.
const (
	singlesMax   = 900
	cancelsMax   = 500
	cancelPeriod = time.Second
)

// A cancelQuota counts the cancelled calls of a link. Only an answer begins a new count, because a stalled node reads
// all the cancellations of its stall at once.
type cancelQuota struct {
	count int
	began time.Time
}

func (q *cancelQuota) take() bool {
	q.count++
	return q.count <= cancelsMax
}

func (q *cancelQuota) noteAnswer(now time.Time) {
	if now.Sub(q.began) >= cancelPeriod {
		*q = cancelQuota{began: now}
	}
}

// A single is a unary call outside the stream of requests. It has no deadline, at which gRPC would cancel it. So it may
// outlive its caller, and invoke must touch nothing that the caller may change.
type single[Reply any] struct {
	limit  time.Duration // The longest wait for the answer.
	bytes  int           // The size of the request, if it may be large.
	invoke func(ctx context.Context, budgetUs uint64) (Reply, error)
	// If this is set, the call goes on waiting on a link that the client has left, and the function runs beside it. The
	// first reply of the two counts.
	elsewhere func(context.Context) (Reply, error)
}

type singleEnd[Reply any] struct {
	reply Reply
	err   error
}

// send makes the call in its turn, and records in the link's health whether the node has answered.
func (s single[Reply]) send(a *attempts, to choice) (none Reply, why *failure) {
	weight := weightOf(s.bytes)
	if why := to.awaitTurn(a, weight, s.limit); why != nil {
		return none, why
	}
	limit := min(s.limit, time.Until(a.deadline))
	ctx, cancel := context.WithCancel(to.life)
	call := &openCall{link: to.link, cancel: cancel, debt: debt{s.bytes, a.slow}}
	ends := make(chan singleEnd[Reply], 1)
	isBegun := call.begin(func() {
		reply, err := s.invoke(ctx, budgetUs(limit, to.roundTrip))
		to.singles.give(weight)
		call.end(err == nil)
		ends <- singleEnd[Reply]{reply, err}
	})
	if !isBegun {
		cancel()
		to.singles.give(weight)
		return none, to.retirement()
	}
	defer call.abandon()
	timeout := time.After(limit)
	var other <-chan Reply
	for left := to.left; ; {
		select {
		case end := <-ends:
			if end.err != nil {
				return none, to.failureOfSingle(end.err)
			}
			to.cluster.note(to.link, (*health).noteServed)
			return end.reply, nil
		case <-left:
			if s.elsewhere == nil {
				return none, to.move()
			}
			wanted, cancel := context.WithCancel(a.ctx)
			defer cancel()
			left, other = nil, s.askElsewhere(wanted)
		case reply := <-other:
			return reply, nil
		case <-timeout:
			return none, to.silence(a.ctx, limit)
		case <-a.ctx.Done():
			return none, to.silence(a.ctx, limit)
		}
	}
}

func (s single[Reply]) askElsewhere(ctx context.Context) <-chan Reply {
	replies := make(chan Reply, 1)
	go func() {
		if reply, err := s.elsewhere(ctx); err == nil {
			replies <- reply
		}
	}()
	return replies
}

// awaitTurn waits until the link has room for another single call.
func (l *link) awaitTurn(a *attempts, weight int, limit time.Duration) *failure {
	claim := a.claim(weight)
	moveOnAt := time.Now().Add(limit)
	movesOn := moveOnAt.Before(claim.lastStart)
	if movesOn {
		claim.lastStart = moveOnAt
	}
	if l.singles.take(a.ctx, l.retired, claim) {
		return nil
	} else if isClosed(l.retired) {
		return l.retirement()
	}
	return noTurn(!movesOn)
}

// failureOfSingle prefers the reason for which the client has closed the link to gRPC's word that it is closed.
func (l *link) failureOfSingle(err error) *failure {
	l.mutex.Lock()
	ended := l.ended
	l.mutex.Unlock()
	if ended != nil && status.Code(err) == codes.Canceled {
		return ended.asLoss()
	}
	return l.failureOf(err)
}

// silence returns the failure of a call whose caller has stopped waiting for the answer.
func (l *link) silence(ctx context.Context, waited time.Duration) *failure {
	if ctx.Err() == context.Canceled {
		return &failure{cause: silent, code: codes.DeadlineExceeded, message: l.address + ": no answer yet"}
	}
	if waited >= trialTimeout {
		l.cluster.note(l, func(h *health, now time.Time) { h.noteSilence(now, waited) })
	}
	return &failure{cause: silent, code: codes.DeadlineExceeded, message: l.address + ": no answer in time"}
}

// An openCall is the link's record of a single call. The link's mutex guards it.
type openCall struct {
	link      *link
	cancel    context.CancelFunc
	debt      debt
	isAwaited bool
}

func (c *openCall) begin(run func()) bool {
	l := c.link
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if l.isRetired {
		return false
	}
	c.isAwaited = true
	l.owe(c.debt)
	l.cluster.goroutines.Go(run)
	return true
}

func (c *openCall) end(isAnswered bool) {
	c.cancel()
	l := c.link
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if c.isAwaited {
		c.isAwaited = false
		l.settle(c.debt)
	}
	if isAnswered {
		l.cancels.noteAnswer(time.Now())
		l.noteLife()
	}
}

// abandon cancels a call without an answer if the quota allows that, and otherwise leaves it open until its answer.
func (c *openCall) abandon() {
	l := c.link
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if !c.isAwaited {
		return
	}
	c.isAwaited = false
	l.settle(c.debt)
	if l.cancels.take() {
		c.cancel()
	}
}
