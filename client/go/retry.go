package henge

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"google.golang.org/grpc/codes"
)

const (
	backoffFirst = 25 * time.Millisecond
	// An attempt with less time would likely time out, and leave a write's outcome unknown.
	attemptMin = 20 * time.Millisecond
	// The most time that is taken off a node's timeout so that its reply can travel back.
	returnMax           = 50 * time.Millisecond
	busyPause           = 20 * time.Millisecond
	refusalsBeforePause = 3
	fullDisksMax        = 3
	doublingsMax        = 10
	newBucketAttempts   = 6

	retryInterval = 56 * time.Millisecond // While no call succeeds, the quota allows one retry per interval.
	retryBurst    = 36 * retryInterval
	successRefund = 4 * time.Millisecond
)

// A cause says how an attempt has ended.
type cause int

const (
	unsent  cause = iota // The request was not sent.
	foreign              // The node belongs to another cluster.
	refused              // The node did nothing.
	failed               // The node tried and failed.
	lost                 // The connection broke.
	silent               // No answer came in time.
)

var backoffMax = [...]time.Duration{unsent: 100 * time.Millisecond, refused: 250 * time.Millisecond,
	failed: time.Second, lost: time.Second, silent: 0}

// A failure says why one attempt has failed.
type failure struct {
	cause      cause
	code       codes.Code
	message    string
	retryAfter time.Duration
	failedItem int // As in Error.
	// For this long the node may still begin the write, which could then overwrite later writes.
	validFor time.Duration
	// Of a dial that the node has denied: when the credentials for it were read.
	deniedAt time.Time
	endsCall bool // True if no retry may follow, whatever the code.
	isMove   bool // True if the client has left the connection for its silence.

	// These three describe a denial.
	isOfOldSecrets bool // True if the client has not been able to read its present credentials.
	othersMayAdmit bool
	isFirstOfLink  bool // True if this link has not denied the call before, so that the next one needs no pause.
}

func (f *failure) isDenial() bool { return reasons[f.code] == ErrAccessDenied }

// isFinal reports whether no retry can help a call that has begun at this time. A dial that was denied before then says
// nothing about the present credentials, so the call waits for the next one.
func (f *failure) isFinal(begun time.Time) bool {
	if !f.deniedAt.IsZero() {
		return f.deniedAt.After(begun)
	}
	return f.endsCall || !(isTransient(f.code) || f.othersMayAdmit)
}

// asLoss returns the failure of a stream as its requests see it: any of them may have run, and another node may help.
func (f *failure) asLoss() *failure {
	return &failure{cause: lost, code: codes.Unavailable, message: f.message, isMove: f.isMove}
}

func noTurn(endsCall bool) *failure {
	return &failure{cause: unsent, code: codes.DeadlineExceeded, endsCall: endsCall, message: "the call did not get its " +
		"turn in time, because the client has too many others under way: make fewer at once, or give a longer timeout"}
}

func (f *failure) mayHaveRun() bool { return f.cause >= failed }

// refusal returns the failure for a refusal whose type of reply can't ask for a pause (it has no field retry_after_ms).
func refusal(code codes.Code, message string) *failure {
	return &failure{cause: refused, code: code, message: message,
		retryAfter: busyPause * time.Duration(oneIf(code == codes.ResourceExhausted))}
}

// budgetUs returns the timeout to give the node, in microseconds: the time left, less an allowance for the network
// round trip.
func budgetUs(left, roundTrip time.Duration) uint64 {
	left -= min(roundTrip, left/2)
	return uint64(max((left - min(left/10, returnMax)).Microseconds(), 1))
}

// A retryQuota keeps retries from adding to an overload. Each retry puts the client in debt, which time and successful
// calls pay off.
type retryQuota struct {
	mutex  sync.Mutex
	paidAt time.Time
}

func (q *retryQuota) take(now time.Time) bool {
	q.mutex.Lock()
	defer q.mutex.Unlock()
	debt := max(q.paidAt.Sub(now), 0) + retryInterval
	if debt <= retryBurst {
		q.paidAt = now.Add(debt)
	}
	return debt <= retryBurst
}

func (q *retryQuota) refund(amount time.Duration) {
	q.mutex.Lock()
	defer q.mutex.Unlock()
	q.paidAt = q.paidAt.Add(-amount)
}

// attempts is the history of one call. It decides whether and when the call tries again.
type attempts struct {
	ctx     context.Context
	cluster *cluster
	term
	turns         *turns // If not nil, each attempt waits for a turn of this weight.
	weight        int
	tried         []string
	denials       denials
	isCommand     bool // True for a Redis command, of which the client doesn't know whether it writes.
	retries, slow int
	cost          time.Duration // How much of the retry quota the last attempt has cost.
	roundTrip     time.Duration
	doubt         string // Why a write may have been applied, or empty.
	answer        string // The message of the last node that has answered.
}

// run calls the function `ask` with one node after another, until an attempt succeeds or the call must end.
func (a *attempts) run(way route, ask func(to choice, now time.Time) (*failure, error)) error {
	for {
		if err := a.cluster.interruption(a.ctx); err != nil {
			return a.conclude(err)
		}
		to, why, err := a.attempt(way, ask)
		if err != nil {
			return err
		} else if why == nil {
			a.cluster.quota.refund(successRefund + 2*a.cost)
			return nil
		}
		if to != nil && why.isDenial() {
			why = a.denials.judge(a.ctx, time.After(time.Until(a.deadline)), to, why)
		}
		if err := a.pause(why); err != nil {
			return err
		}
	}
}

// attempt asks one node, and returns its link. It chooses the node only when the call's turn has come, because the
// health of the nodes may change during that wait.
func (a *attempts) attempt(way route, ask func(choice, time.Time) (*failure, error)) (*link, *failure, error) {
	if a.turns != nil {
		if !a.turns.take(a.ctx, a.cluster.life.Done(), a.claim(a.weight)) {
			return nil, noTurn(true), nil
		}
		defer a.turns.give(a.weight)
	}
	now := time.Now()
	if !now.Before(a.deadline) {
		return nil, nil, a.conclude(notApplied(codes.DeadlineExceeded,
			"no time is left for the call: give it a longer timeout"))
	}
	to, why := a.cluster.choose(way, &a.tried, now)
	if why != nil {
		return nil, why, nil
	}
	a.roundTrip = to.roundTrip
	why, err := ask(to, now)
	return to.link, why, err
}

func (a *attempts) claim(weight int) turn {
	claim := turn{weight: weight, isUnderWay: a.isUnderWay || a.retries > 0, lastStart: a.lastStart()}
	if a.doubt != "" { // The outcome is unknown already, so even a late attempt can only help.
		claim.lastStart = a.deadline
	}
	return claim
}

// stretched doubles a timeout for each attempt that took too long.
func (a *attempts) stretched(timeout time.Duration) time.Duration {
	return max(timeout, timeout<<min(a.slow, doublingsMax))
}

// pause waits for the next attempt, or returns the error of the call.
func (a *attempts) pause(why *failure) error {
	deadline := a.deadline
	if why.cause == refused || why.cause == failed {
		// Retry only if there is time for the next attempt's answer. Otherwise the caller would get a timeout in place
		// of this more useful error.
		deadline, a.answer = deadline.Add(-2*a.roundTrip), why.message
	}
	left, backoff := time.Until(deadline), min(backoffFirst<<min(a.retries, doublingsMax), backoffMax[why.cause])
	isFailover := a.retries == 0 && why.cause >= lost
	if isFailover || why.isFirstOfLink || (why.cause == refused && a.retries+1 < refusalsBeforePause) {
		backoff = 0
	}
	pause := max(min(max(rand.N(backoff+1), why.retryAfter), left/2), why.validFor)
	disksAreFull := why.code == codes.ResourceExhausted && why.retryAfter == 0 && a.retries+1 >= fullDisksMax
	if why.isFinal(a.begun) || disksAreFull || left-pause < attemptMin ||
		(why.code == codes.DeadlineExceeded && left < returnMax) {
		return a.giveUp(why)
	}
	a.cluster.sleep(a.ctx, pause)
	// A retry costs quota only if the failed attempt made the cluster work. The first failover is free.
	if a.cost = 0; why.mayHaveRun() && !isFailover && why.code != codes.ResourceExhausted {
		for a.cost = retryInterval; !a.cluster.quota.take(time.Now()); a.cluster.sleep(a.ctx, pause) {
			pause = retryInterval/2 + rand.N(retryInterval)
			if time.Until(deadline) < pause+attemptMin || a.cluster.interruption(a.ctx) != nil {
				return a.giveUp(why)
			}
		}
	}
	a.retries++
	a.slow += oneIf(why.code == codes.DeadlineExceeded || why.isMove)
	return nil
}

func (a *attempts) giveUp(why *failure) error {
	if err := a.cluster.interruption(a.ctx); err != nil {
		return a.conclude(err)
	}
	err := &Error{Code: why.code, Message: why.message, failedItem: why.failedItem}
	if (why.cause == silent || why.endsCall) && a.answer != "" && a.answer != a.doubt {
		err.Message += "; before that: " + a.answer
	}
	return a.conclude(err)
}

// conclude marks the outcome as unknown if an earlier attempt may have been applied, and adds the number of attempts to
// the message.
func (a *attempts) conclude(err *Error) error {
	if a.doubt != "" {
		if a.doubt != err.Message {
			err.Message = a.doubt + "; then: " + err.Message
		}
		subject := "the write"
		if a.isCommand {
			subject = "if the command writes, it"
		}
		err.Message, err.Unknown = subject+" may have been applied: "+err.Message, true
	}
	if a.retries > 0 {
		err.Message += fmt.Sprintf(" (tried %d times)", a.retries+1)
	}
	return err
}

// codeWithoutVersion turns NotFound for a bucket that the client knows into Unavailable, during the first attempts. It
// replaces codeOfRefusal for replies without a cluster state version, whose node may just not have heard of a new
// bucket yet.
func (c *Client) codeWithoutVersion(code codes.Code, retries int) codes.Code {
	if code == codes.NotFound && retries+1 < newBucketAttempts && c.cluster.ring.Load().bucket(c.bucket) != nil {
		return codes.Unavailable
	}
	return code
}
