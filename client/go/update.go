package henge

import (
	"bytes"
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"google.golang.org/grpc/codes"

	"henge/internal/pb"
)

const (
	// rivalWait is how long the writer of the newer of two concurrent versions waits for the other writer.
	rivalWait = 250 * time.Millisecond
	// bystanderWait is how long a third writer waits for the writers of two concurrent versions to replace those
	// versions with one.
	bystanderWait = time.Second
	roundPause    = time.Millisecond
	roundPauseMax = 20 * time.Millisecond
)

// The change function of [Client.Update] returns one of these as its error if it has no new value to write.
var (
	//lint:ignore ST1012 It is a result, as fs.SkipDir is.
	KeepKey = errors.New("henge: leave the key as it is")
	//lint:ignore ST1012 It is a result, as fs.SkipDir is.
	DeleteKey = errors.New("henge: delete the key")
)

// Update reads the key, and writes what the function `change` returns for it. If somebody else writes in between,
// Update starts again, so the function may run several times. An error of the function ends the update, unless it is
// [KeepKey] or [DeleteKey].
//
// A [Resolver] first merges concurrent values. The value keeps its expiry, unless a [TTL] is given.
func (c *Client) Update(ctx context.Context, key string, change func(Read) ([]byte, error),
	options ...Option) (Receipt, error) {
	c = c.With(options...)
	return c.writing(ctx, "update", func() (Receipt, error) { return c.update(ctx, key, change) })
}

func (c *Client) update(ctx context.Context, key string, change func(Read) ([]byte, error)) (Receipt, error) {
	if change == nil {
		return Receipt{}, invalid("the update has no function: give one that returns the new value")
	}
	within := c.term(ctx)
	known, err := c.awaitRing(ctx, within)
	if err != nil {
		return Receipt{}, err
	}
	p := &updatePlan{settings: &c.settings, change: change, isStrict: c.isStrict(), isLeased: known.ReplacingWrites}
	if p.isStrict {
		p.isLeased = known.Leases
	}
	for round := 1; ; round++ {
		get := &pb.Request{Op: pb.Op_OP_GET, OpIdHigh: p.sought[0], OpIdLow: p.sought[1]}
		reply, err := c.newRequest(ctx, within, key, get).send()
		if err != nil {
			return p.onError(err)
		}
		within.isUnderWay = true
		write, done, err := p.onRead(readOf(key, reply), int(reply.Own), time.Now())
		if write != nil {
			r := c.newRequest(ctx, within, key, write)
			receipt, failure := r.write()
			done, err = p.onWritten(write, receipt, failure, r.retries > 0, r.mayRedo, time.Now())
		}
		if err != nil {
			return p.onError(err)
		} else if done != nil {
			return *done, nil
		}
		// Writers that have collided would do so again if they all came back at once.
		c.cluster.sleep(ctx, rand.N(min(time.Duration(round)*roundPause, roundPauseMax)))
		if time.Until(within.deadline) < attemptMin {
			return p.onError(notApplied(codes.DeadlineExceeded,
				"other writers came between %d times: give the update a longer timeout", round))
		}
	}
}

// An updatePlan makes the decisions of Update, without I/O. All SDKs share its rules, because the writers of a key rely
// on these rules to agree on how to resolve concurrent versions. client/src/calls/update_plan.h explains the rules.
//
// Each step (a method such as onRead) returns a write to send, or the receipt of the update. If it returns neither, the
// key must be read again.
type updatePlan struct {
	*settings
	change             func(Read) ([]byte, error)
	isStrict, isLeased bool
	// The operation id whose value reads look for: that of the write in `written`, or of a refused write that may still
	// show up.
	sought [2]uint64
	// A refused write whose earlier attempt may have made a version. Later writes supersede it, so that it can't turn up
	// after the update has ended.
	superseded [2]uint64
	written    *Receipt // The last applied write that had concurrent versions.
	lastSeen   Seen     // The context that the last write was sent with.
	// The context of the concurrent versions for which this update waits, since their writers may still resolve them.
	awaited Seen

	settledBy, leftOutAfter, unseenAt, lastStepAt time.Time
}

// onRead decides what follows a read. `own` is the position, counted from 1, of this update's own value (see the field
// `sought`) among the values read, or 0 if that value is absent.
func (p *updatePlan) onRead(read Read, own int, now time.Time) (*pb.Request, *Receipt, error) {
	if own == 0 {
		p.unseenAt = p.lastStepAt
	} else if p.written == nil {
		p.noteWritten(Receipt{Seen: p.lastSeen, Facts: read.Facts, Attempts: 1}, p.unseenAt, now)
	}
	p.lastStepAt = now
	conflict, merges := len(read.Values) > 1, p.resolver != nil
	replaced := p.written != nil && !merges && own == 0
	isNewest := !merges && own == 1 && p.isSloppyLease()
	switch {
	case replaced && !now.Before(p.leftOutAfter):
		return nil, nil, unknown(codes.Aborted,
			"others have replaced the concurrent versions of the key, maybe without the change: read the key")
	case p.written != nil && (replaced || isNewest || !conflict):
		receipt := *p.written
		if receipt.Siblings = len(read.Values); own == 1 && !conflict {
			// The key has only this update's value, so read.Seen covers no value that the caller has not seen.
			receipt.Seen = read.Seen
		}
		return nil, &receipt, nil
	case conflict && merges:
		merged, err := read.resolved(p.resolver)
		if err != nil {
			return nil, nil, err
		}
		return p.decide(merged, p.written != nil)
	case conflict && p.awaits(read, own, now):
		return nil, nil, nil
	case p.written == nil:
		return p.decide(read, false)
	case p.isLeased && own == 1:
		return p.decide(read.only(0), true)
	case len(read.Values) > 2:
		return nil, nil, unknown(codes.Aborted, "the change is in one of %d concurrent versions: read the key and write "+
			"what replaces them, or give a Resolver", len(read.Values))
	}
	return p.decide(read.only(2-own), false)
}

// isSloppyLease reports whether the last write held the key's lease in sloppy (not strict) mode, in which others may
// still write the key without the lease.
func (p *updatePlan) isSloppyLease() bool { return p.isLeased && !p.isStrict }

func (p *updatePlan) awaits(read Read, own int, now time.Time) bool {
	if p.written != nil && (own != 1 || !p.isLeased) {
		return own == 1 && now.Before(p.settledBy)
	}
	if p.awaited == nil || !bytes.Equal(read.Seen, p.awaited) {
		p.awaited, p.settledBy = read.Seen, now.Add(bystanderWait)
	}
	return p.isStrict && now.Before(p.settledBy)
}

func (p *updatePlan) decide(read Read, hasChange bool) (*pb.Request, *Receipt, error) {
	write := &pb.Request{Op: pb.Op_OP_PUT, Context: read.Seen, IfUnchanged: true,
		SupersedesHigh: p.superseded[0], SupersedesLow: p.superseded[1]}
	var err error
	if hasChange {
		write.Value = read.Values[0]
	} else {
		write.Value, err = p.change(read)
	}
	switch {
	case errors.Is(err, KeepKey) && p.written != nil:
		return nil, p.written, nil
	case errors.Is(err, KeepKey) && p.superseded != [2]uint64{}:
		return nil, nil, unknown(codes.Aborted, "the function now leaves the key as it is, but no answer came to the "+
			"write of its earlier change, which may still turn up: read the key")
	case errors.Is(err, KeepKey):
		return nil, &Receipt{Seen: read.Seen, Siblings: len(read.Values), Version: read.Version, Facts: read.Facts}, nil
	case errors.Is(err, DeleteKey):
		write.Op, write.Value = pb.Op_OP_DELETE, nil
	case err != nil:
		return nil, nil, err
	case !read.Exists() || (p.hasTTL && !hasChange):
		write.TtlMs = p.ttlMs()
	case read.lastExpiryMs() == 0:
		write.TtlMs = milliseconds(0)
	default:
		write.ExpiresAtMs = read.lastExpiryMs()
	}
	return write, nil, nil
}

func (p *updatePlan) noteWritten(receipt Receipt, since, now time.Time) {
	p.written, p.awaited, p.settledBy, p.leftOutAfter = &receipt, nil, now.Add(rivalWait), since
	if !p.isSloppyLease() {
		p.leftOutAfter = since.Add(bystanderWait)
	}
}

func (p *updatePlan) onWritten(write *pb.Request, receipt Receipt, err error, retried, mayRedo bool,
	now time.Time) (*Receipt, error) {
	begun, id := p.lastStepAt, [2]uint64{write.OpIdHigh, write.OpIdLow}
	p.lastStepAt, p.lastSeen = now, write.Context
	isUnwritten := p.written == nil && p.superseded == [2]uint64{}
	switch {
	case err == nil:
		if !p.isStrict {
			p.isLeased = receipt.Facts.GetLeased()
		}
		if receipt.Siblings <= oneIf(write.Op == pb.Op_OP_PUT) {
			return &receipt, nil
		}
		p.sought = id
		p.noteWritten(receipt, begun, now)
	case mayRedo && isUnwritten && isAborted(err):
		// A write supersedes only one other, so a second refusal of this kind ends the update as unknown.
		p.superseded, p.sought, p.unseenAt = id, id, begun
	case refusalOf(err) == codes.Aborted:
		// Nodes before release 0.7 call a retry "not applied" although an earlier attempt may have made a version.
		if retried && isUnwritten {
			p.sought, p.unseenAt = id, begun
		}
	case refusalOf(err) != codes.OutOfRange || write.ExpiresAtMs == 0: // If the value has just expired, read it again.
		return nil, err
	}
	return nil, nil
}

func isAborted(err error) bool {
	failed, ok := err.(*Error)
	return ok && failed.Code == codes.Aborted
}

func (p *updatePlan) onError(err error) (Receipt, error) {
	if p.written != nil && p.resolver != nil {
		return *p.written, nil // The change is stored, and the next reader merges the versions.
	}
	if p.sought == [2]uint64{} || errors.Is(err, ErrOutcomeUnknown) {
		return Receipt{}, err
	}
	if own, ok := errors.AsType[*Error](err); ok {
		return Receipt{}, &Error{Code: own.Code, Message: "the change may have been made: " + own.Message,
			Unknown: true, cause: own.cause}
	}
	return Receipt{}, unknown(codes.Aborted,
		"the change may have been made before its function failed: read the key").because(err)
}
