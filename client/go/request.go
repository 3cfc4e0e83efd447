package henge

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"google.golang.org/grpc/codes"

	"henge/internal/pb"
)

// These constants set the time within which a node must begin the first attempt of a replacing write (a write that
// overwrites all values of its key). The time is short, because after a lost connection the retry must wait until the
// first attempt can no longer begin.
const (
	validityMin          = 20 * time.Millisecond
	validityMax          = 500 * time.Millisecond
	validityAnswers      = 4
	validityPerCallAhead = 200 * time.Microsecond
	validityPerByte      = time.Microsecond
)

// So many nodes may leave a call to the other owners. The next one serves it with the owners that it reaches.
const passedOnMax = 3

// A healthy node works for up to this long on one step of the count or the delete of a range.
const rangeStepTime = 250 * time.Millisecond

// A request is one message for one key, through all its attempts.
type request struct {
	attempts
	client     *Client
	route      route
	message    *pb.Request
	reply      *pb.Reply
	firstSent  time.Time
	lateUntil  time.Time // Until then a node may still begin an unanswered attempt that could undo later writes.
	seeksLease bool      // True for a conditional write that the writers of a key must all send to the same node.
	givesWay   bool      // If true, this read fails at once when no owner is reachable.
	mayRedo    bool      // Reply.MayRedo of the last attempt that has failed.
	passedOn   int       // The number of attempts with WantsMajority that a node has refused.
}

func (c *Client) newRequest(ctx context.Context, within term, key string, m *pb.Request) *request {
	m.Key, m.Bucket, m.Quorum, m.Mode = []byte(key), c.bucket, c.quorumField(), c.mode()
	way := route{c.bucket, key, reads}
	seeksLease := m.IfUnchanged || (m.Op == pb.Op_OP_SET && m.Condition == pb.Condition_CONDITION_ABSENT &&
		cmp.Or(c.cluster.ring.Load().bucket(c.bucket).GetKind(), "versioned") == "versioned")
	if isMutation(m.Op) {
		// The runtime seeds this generator, and a program can't reseed it. So no two processes draw the same operation
		// ids.
		m.OpIdHigh, m.OpIdLow, way.traffic = rand.Uint64(), rand.Uint64(), writes
		if m.Holder == 0 { // A lock's request has a Holder, and never waits for other sites.
			m.Sites = uint32(c.sites)
		}
		if seeksLease || m.Sites > 0 || m.Holder != 0 {
			way.traffic = pinned
		}
	}
	r := &request{ctx: ctx, cluster: c.cluster, term: within, client: c, route: way, message: m}
	r.seeksLease, r.weight = seeksLease, weightOf(len(m.Value)+len(m.Expected)+len(m.Context)+bytesOfItems(m.Items))
	if m.Sites > 0 {
		r.turns = &c.cluster.siteWaits
	} else if m.Holder == 0 { // The renewal and the release of a lock wait for no turn.
		r.turns = &c.cluster.requests
	}
	return r
}

func (r *request) send() (*pb.Reply, error) {
	m := r.message
	wrongKey := checkKey(r.route.key, oneIf(!r.isRangeStep())) // The node decides which prefixes a bucket allows.
	if err := cmp.Or(r.client.check(), wrongKey, checkValues(m.Value, m.Context, m.Expected)); err != nil {
		return nil, err
	}
	err := r.run(r.route, func(to choice, now time.Time) (*failure, error) {
		why, err := r.ask(to, now)
		if why != nil && why.mayHaveRun() && r.writes() {
			r.doubt = cmp.Or(why.message, why.code.String())
		}
		return why, err
	})
	return r.reply, err
}

func (r *request) write() (Receipt, error) {
	reply, err := r.send()
	if err != nil {
		return Receipt{}, err
	}
	seen := Seen(reply.Context)
	if len(seen) == 0 && !reply.Facts.GetLinearizable() && !reply.Facts.GetTyped() {
		seen = Seen(seenNothing)
	}
	return Receipt{seen, int(reply.Siblings), reply.Version, reply.Facts, r.retries + 1,
		r.message.Replace && reply.Facts.GetWithoutOwner()}, nil
}

func isMutation(op pb.Op) bool {
	return op != pb.Op_OP_GET && op != pb.Op_OP_GET_MANY && op != pb.Op_OP_COUNT_RANGE
}

func (r *request) writes() bool { return isMutation(r.message.Op) }

func (r *request) isRangeStep() bool { return r.message.Range != nil }

// answersGet reports whether the reply to a get shows the key, which may be absent.
func answersGet(reply *pb.Reply) bool {
	code := codes.Code(reply.Code)
	return code == codes.OK || (code == codes.NotFound && reply.Outcome != pb.Outcome_OUTCOME_NOT_APPLIED)
}

func (r *request) ask(to choice, now time.Time) (*failure, error) {
	m, left := r.message, r.deadline.Sub(now)
	timeout := r.stretched(to.patience(r.cluster.failoverTimeout))
	wait := min(timeout, left)
	if m.Sites > 0 { // Don't fail over, because another node would have to wait for the other sites just as long.
		wait = left
	}
	due := now.Add(wait)
	if m.Replace {
		due = now.Add(min(wait, r.validity(to)))
	} else if r.isRangeStep() {
		wait = min(timeout+rangeStepTime, left)
	}
	m.BudgetUs, m.AsksOthers = budgetUs(left, to.roundTrip), to.hasOthers
	// A conditional write may ask all nodes, since it would lose its lease on the wrong side.
	mayPassOn := r.passedOn < passedOnMax || (r.seeksLease && r.passedOn < to.others)
	m.WantsMajority = mayPassOn && to.hasUntriedOwner
	if r.firstSent.IsZero() {
		r.firstSent = now
	}
	if r.writes() {
		m.Attempt, m.ValidUntilUs = uint32(r.retries+1), to.nodeTimeUs(due)
	}
	if r.doubt != "" {
		m.Retry, m.RetryAgeUs = true, uint64(due.Sub(r.firstSent).Microseconds())+1
	}
	p, err := to.send(m, r.slow)
	if err != nil {
		return nil, err
	}
	reply := r.await(to, p, wait, timeout)
	// Only the success of the last attempt says that the earlier ones are overruled, so a late reply is dropped.
	hasLeft, ended := to.forget(p, reply != nil)
	if reply != nil {
		return r.judge(to, reply, now)
	}
	why := &failure{cause: silent, code: codes.DeadlineExceeded, message: "no answer from " + to.address + " in time"}
	switch {
	case ended != nil:
		why = ended.asLoss()
	case r.ctx.Err() == context.Canceled:
		why.message = "no answer from " + to.address + " yet"
	case left < 2*to.roundTrip:
		why.message += fmt.Sprintf(", whose answers take %v: give the call a longer timeout", to.roundTrip)
	default:
		r.cluster.note(to.link, func(h *health, now time.Time) { h.noteSilence(now, timeout) })
	}
	if !hasLeft {
		why.cause = unsent
	} else if r.mayUndoLaterWrites() {
		why.validFor, r.lateUntil = time.Until(due), due
	}
	return why, nil
}

func (r *request) await(to choice, p *pending, wait, timeout time.Duration) *pb.Reply {
	timer := time.NewTimer(wait)
	defer timer.Stop()
	for {
		select {
		case reply := <-p.reply:
			return reply
		case <-r.ctx.Done():
			return nil
		case <-timer.C:
		}
		// Keep waiting while the node serves other calls: the node is then healthy, and only this call is slow.
		r.cluster.note(to.link, func(h *health, now time.Time) {
			if wait = timeout; len(r.cluster.links) > 1 {
				wait = h.servedAt.Add(timeout).Sub(now)
			}
			wait = min(wait, r.deadline.Sub(now))
		})
		if wait <= 0 && len(p.reply) == 0 {
			return nil
		}
		timer.Reset(wait)
	}
}

func (r *request) validity(to choice) time.Duration {
	if r.retries > 0 || to.replaceTook == 0 {
		return r.stretched(validityMax)
	}
	waiting := max(validityMin, validityAnswers*to.replaceTook, validityPerCallAhead*time.Duration(to.inFlight.Load()))
	return min(waiting+validityPerByte*time.Duration(len(r.message.Value)), validityMax)
}

func (r *request) mayUndoLaterWrites() bool {
	m := r.message
	if !r.writes() || m.Holder != 0 {
		return false
	}
	return m.Replace || m.Op == pb.Op_OP_TOUCH || m.Op == pb.Op_OP_PERSIST || m.Op == pb.Op_OP_SET ||
		m.Op == pb.Op_OP_DELETE_RANGE || r.cluster.ring.Load().bucket(m.Bucket).GetConflict() != "siblings"
}

// judge stores a successful reply. For any other reply it returns a failure, which ends only the attempt, or an error,
// which ends the call.
func (r *request) judge(to choice, reply *pb.Reply, sent time.Time) (*failure, error) {
	m, code, facts := r.message, codes.Code(reply.Code), reply.Facts
	isNotApplied := reply.Outcome == pb.Outcome_OUTCOME_NOT_APPLIED
	isGood := code == codes.OK || (m.Op == pb.Op_OP_GET && answersGet(reply))
	bySequencer := r.writes() && facts.GetNeeded() > 0 && (facts.GetLinearizable() || facts.GetTyped())
	r.cluster.note(to.link, func(h *health, now time.Time) {
		took := now.Sub(sent)
		if m.Replace && m.Sites == 0 {
			h.usualReplace = cmp.Or(h.usualReplace, took)
			h.usualReplace += (took - h.usualReplace) / usualParts
		}
		if isGood || bySequencer {
			h.noteServed(now)
		}
		if isGood && r.route.traffic != pinned && !r.isRangeStep() { // A step takes as long as its range is large.
			h.latencies[r.route.traffic].note(took, now)
		}
	})
	switch {
	case isGood:
		r.reply = reply
		return nil, nil
	case r.isRangeStep():
		// A step consists of many writes, so no answer to one attempt says what another has done.
	case bySequencer || (code == codes.Aborted && isNotApplied):
		// Two answers also hold for all earlier attempts, and so end the call: an answer of the sequencer (the node
		// that orders the key's writes), and the answer that the key has changed.
		err := &Error{Code: code, Message: reply.Message, Unknown: !isNotApplied, Version: reply.Version,
			failedItem: int(reply.FailedItem)}
		if len(reply.Values) > 0 {
			err.Value = reply.Values[0]
		}
		return nil, err
	case r.givesWay && facts.GetWithoutOwner():
		return nil, notApplied(code, "%s", reply.Message)
	}
	return r.failureOf(to, reply), nil
}

func (r *request) failureOf(to choice, reply *pb.Reply) *failure {
	m := r.message
	why := &failure{cause: failed, code: codes.Code(reply.Code), message: reply.Message,
		retryAfter: time.Duration(reply.RetryAfterMs) * time.Millisecond, failedItem: int(reply.FailedItem)}
	// If the node asked no replicas for a retry, this attempt did nothing and counts as refused. The node reports an
	// unknown outcome only because an earlier attempt may have been applied.
	isRefused := reply.Facts.GetNeeded() == 0
	if r.writes() {
		isRefused = reply.Outcome == pb.Outcome_OUTCOME_NOT_APPLIED || (m.Retry && isRefused)
	}
	r.mayRedo = reply.MayRedo
	r.passedOn += oneIf(m.WantsMajority && isRefused && why.code == codes.Unavailable)
	if isRefused {
		why.cause, why.code = refused, r.cluster.codeOfRefusal(why.code, reply.Facts.GetStateVersion())
	}
	switch {
	case isRefused && reply.BusyKey:
		// Another write holds the key's lease. Retry the same node, since any other node would wait for that lease too.
		r.tried, r.passedOn = nil, 0
	case isRefused && why.code == codes.DataLoss:
		why.code = codes.Unavailable // Only this node's copy is damaged, so another node may succeed.
	case !isTransient(why.code):
	case !isRefused:
		r.cluster.note(to.link, func(h *health, now time.Time) { h.noteFailure(now, r.cluster.failoverTimeout) })
	case !m.Replace || r.retries > 0 || why.code != codes.DeadlineExceeded:
		// A refusal counts against the node's health, except if the first attempt of a replacing write (m.Replace) came
		// too late. That attempt has so little time that a healthy node may miss its deadline.
		r.cluster.note(to.link, (*health).noteRefusal)
	}
	return why
}
