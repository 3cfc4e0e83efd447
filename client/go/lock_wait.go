package henge

import (
	"cmp"
	"context"
	"math/rand/v2"
	"time"

	"google.golang.org/grpc/codes"

	"henge/internal/pb"
)

const (
	nodeWaitMax = 5 * time.Second
	// The time to answer, beyond the time that the node may wait for the lock. It covers an election and a write.
	lockAnswerTime = time.Second
	overtakePause  = 200 * time.Millisecond
	lockPause      = 20 * time.Millisecond
	lockPauseMax   = 160 * time.Millisecond
)

// A lockWait gets a lock, with one request after another.
type lockWait struct {
	*Lock
	value       []byte
	waits       bool // False if only a free lock will do.
	term             // Its deadline is zero if the wait has none.
	tried       []string
	denials     denials
	asked       time.Time // When the last request was sent.
	mayBeListed bool      // True if a node may have recorded this client as the lock's holder or as a waiter.
}

func (c *Client) lock(ctx context.Context, name string, value []byte, ttl time.Duration, waits bool) (*Lock, error) {
	var unclaimed *Lock // If the hook panics at the end, the caller never gets the lock, and can't release it.
	defer func() {
		if unclaimed != nil {
			unclaimed.unlock()
		}
	}()
	l, err := perform(ctx, c, "lock", func() (*Lock, error) {
		if err := cmp.Or(c.check(), checkKey(name, 1), checkValues(value)); err != nil {
			return nil, err
		} else if ttl <= 0 {
			return nil, invalid("the TTL of the lock is %v: give a time above 0, such as 10 seconds", ttl)
		}
		l := &Lock{client: c, name: name, ttl: ttl, holder: rand.Uint64() | 1}
		w := lockWait{Lock: l, value: value, waits: waits, term: c.term(ctx)}
		if waits {
			w.deadline, _ = ctx.Deadline()
		}
		err := w.acquire(ctx)
		if err == nil {
			l.life, l.end = context.WithCancelCause(context.WithoutCancel(ctx))
			l.confirm(w.asked)
			err = l.enlist(w.asked)
		}
		if err != nil {
			w.leave()
			return nil, err
		}
		unclaimed = l
		return l, nil
	})
	unclaimed = nil
	return l, err
}

// leave gives up the lock, or this client's place in the queue of waiters. If that fails, both expire with the TTL. The
// release may reach the sequencer before the request for the lock does, so a refused release is repeated once.
func (w *lockWait) leave() {
	timeout := leaveTimeout
	if w.client.cluster.closing.Err() != nil {
		timeout = releaseTimeout
	}
	if w.mayBeListed && refusalOf(w.release(timeout)) == codes.FailedPrecondition {
		w.client.cluster.sleep(context.Background(), overtakePause)
		w.release(timeout)
	}
}

func (w *lockWait) acquire(ctx context.Context) error {
	cluster := w.client.cluster
	ctx, cancel := cluster.untilClosing(ctx)
	defer cancel()
	var held *Error
	for pause := time.Duration(0); ; pause = min(pause+lockPause, lockPauseMax) {
		if err := cluster.interruption(ctx); err != nil {
			return err
		}
		to, why := w.askInTurn(ctx)
		switch {
		case why == nil && time.Since(w.asked) < w.ttl-w.ttl/renewalsPerTTL:
			return nil
		case why == nil:
			why = refusal(codes.DeadlineExceeded, "the lock was granted too late for its TTL: give a longer one")
		case why.code == codes.Aborted:
			// Ask the same node again at once, so that this client keeps its place in the queue.
			held, pause = &Error{Code: why.code, Message: why.message, cause: ErrLockHeld}, 0
			w.tried, w.denials = w.tried[:len(w.tried)-1], nil
		case to.link != nil && why.isDenial():
			why = w.denials.judge(ctx, w.timeout(), to.link, why)
		}
		isOver := !w.deadline.IsZero() && time.Until(w.deadline) < pause+returnMax+to.roundTrip
		switch {
		case held != nil && (!w.waits || why.endsCall || (isOver && (why.code == codes.Aborted || why.cause == silent))):
			return cmp.Or(cluster.interruption(ctx), held)
		case why.code != codes.Aborted && (isOver || why.isFinal(w.begun)):
			return cmp.Or(cluster.interruption(ctx), notApplied(why.code, "%s", why.message))
		}
		cluster.sleep(ctx, pause)
	}
}

func (w *lockWait) timeout() <-chan time.Time {
	if w.deadline.IsZero() {
		return nil
	}
	return time.After(time.Until(w.deadline))
}

func (w *lockWait) askInTurn(ctx context.Context) (choice, *failure) {
	cluster, limit := w.client.cluster, lockAnswerTime
	bound, claim := &cluster.requests, turn{weight: weightOf(len(w.value))}
	if w.waits {
		bound, limit = &cluster.lockWaits, limit+min(w.ttl/renewalsPerTTL, nodeWaitMax)
	}
	if !w.deadline.IsZero() {
		claim.lastStart = w.lastStart()
	}
	if !bound.take(ctx, nil, claim) {
		return choice{}, noTurn(true)
	}
	defer bound.give(claim.weight)
	if w.asked = time.Now(); !w.deadline.IsZero() {
		limit = min(limit, w.deadline.Sub(w.asked))
	}
	if limit <= 0 { // The stream would still deliver the request, and nobody would wait for its answer.
		return choice{}, &failure{cause: silent, code: codes.DeadlineExceeded,
			message: "no time is left for the call: give it a longer timeout"}
	}
	to, why := cluster.choose(route{w.client.bucket, w.name, pinned}, &w.tried, w.asked)
	if why == nil {
		why = w.ask(ctx, to, limit)
	}
	return to, why
}

func (w *lockWait) ask(ctx context.Context, to choice, limit time.Duration) *failure {
	p, err := to.send(&pb.Request{Op: pb.Op_OP_LOCK, Bucket: w.client.bucket, Key: []byte(w.name), Value: w.value,
		Wait: w.waits, Holder: w.holder, TtlMs: milliseconds(w.ttl), BudgetUs: budgetUs(limit, to.roundTrip),
		AsksOthers: to.hasOthers}, 0)
	if err != nil {
		return refusal(codes.InvalidArgument, err.Error())
	}
	var reply *pb.Reply
	select {
	case reply = <-p.reply:
	case <-time.After(limit):
	case <-ctx.Done():
	}
	hasLeft, ended := to.forget(p, reply != nil)
	if reply == nil {
		if w.mayBeListed = w.mayBeListed || hasLeft; ended != nil {
			return ended.asLoss()
		}
		return to.silence(ctx, limit)
	}
	to.cluster.note(to.link, (*health).noteServed)
	if reply.Outcome != pb.Outcome_OUTCOME_NOT_APPLIED || (w.waits && reply.Facts.GetNeeded() > 0) {
		w.mayBeListed = true
	}
	if reply.Code != 0 {
		return refusal(to.cluster.codeOfRefusal(codes.Code(reply.Code), reply.Facts.GetStateVersion()), reply.Message)
	}
	w.token = reply.Version
	return nil
}
