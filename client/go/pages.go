package henge

import (
	"cmp"
	"context"
	"iter"
	"math"
	"time"

	"google.golang.org/grpc/codes"

	"henge/internal/pb"
)

const (
	partsMax = 16384
	pageKeys = 1000
)

// An Item is a key of a scan or a range.
type Item struct {
	Read
	Type   string // The key's Redis type, in a typed bucket. Keys of types other than string come without a value.
	Cursor []byte // A scan or range from this cursor repeats the page of this item.
}

// A ScanQuery selects keys. Its zero value is the whole bucket.
type ScanQuery struct {
	Prefix      string
	Cursor      []byte
	Part, Parts int // A parallel scan divides the keys into Parts parts, and reads number Part, counted from 0.
}

// A RangeQuery selects keys under a hash tag.
type RangeQuery struct {
	Prefix     string // The prefix must contain a whole hash tag, as "{user7}:order:" does.
	Start, End string // Each bound is a whole key with the prefix, or empty. Start is included, and End is not.
	Reverse    bool
	Limit      int // The most keys to yield, or 0 for all.
	Cursor     []byte
}

// Scan yields the live keys of a bucket in the order of the ring. The sequence ends after an error.
func (c *Client) Scan(ctx context.Context, query ScanQuery, options ...Option) iter.Seq2[Item, error] {
	c = c.With(options...)
	parts := cmp.Or(query.Parts, 1)
	wrong := checkKey(query.Prefix, 0)
	if parts > partsMax || query.Part < 0 || query.Part >= parts {
		wrong = invalid("there is no part %d of %d: give 1 to %d parts, and count them from 0", query.Part, parts, partsMax)
	}
	return c.pages(ctx, wrong, "", query.Cursor, 0, func(ctx context.Context, to choice, ask pageRequest) (page, error) {
		reply, err := to.kv.Scan(ctx, &pb.ScanPageRequest{Bucket: c.bucket, Prefix: []byte(query.Prefix), Cursor: ask.cursor,
			Quorum: c.quorumField(), Strict: c.strict, BudgetUs: ask.budgetUs, AsksOthers: to.hasOthers,
			KnowsTypes: true, KnowsCollections: true, KnowsTablets: true, Part: uint32(query.Part), Parts: uint32(parts)})
		if err == nil && reply.Code == 0 && parts > 1 && int(reply.Parts) != parts {
			reply.Code = uint32(codes.Unimplemented)
			reply.Message = "this node is of a release without parallel scans: upgrade the cluster to 0.6, or scan in one part"
		}
		return reply, err
	})
}

// Range yields the live keys under a hash tag in sorted order. The sequence ends after an error.
func (c *Client) Range(ctx context.Context, query RangeQuery, options ...Option) iter.Seq2[Item, error] {
	c = c.With(options...)
	wrong := cmp.Or(checkKey(query.Prefix, 0), checkKey(query.Start, 0), checkKey(query.End, 0))
	if query.Limit < 0 {
		wrong = invalid("the limit is %d: give a number of keys, or 0 for all", query.Limit)
	}
	call := func(ctx context.Context, to choice, ask pageRequest) (page, error) {
		return to.kv.Range(ctx, &pb.RangeRequest{Bucket: c.bucket, Prefix: []byte(query.Prefix), Start: []byte(query.Start),
			End: []byte(query.End), Reverse: query.Reverse, Limit: uint32(min(ask.missing, pageKeys)), Cursor: ask.cursor,
			Quorum: c.quorumField(), Mode: c.mode(), BudgetUs: ask.budgetUs, AsksOthers: to.hasOthers})
	}
	return c.pages(ctx, wrong, query.Prefix, query.Cursor, query.Limit, call)
}

// A page is the reply to a scan or a range.
type page interface {
	GetCode() uint32
	GetMessage() string
	GetEntries() []*pb.ScanEntry
	GetCursor() []byte
	GetDone() bool
	GetNowMs() int64
}

type pageRequest struct {
	cursor   []byte
	missing  int
	budgetUs uint64
}

type pageCall func(context.Context, choice, pageRequest) (page, error)

func (c *Client) pages(ctx context.Context, wrong error, key string, cursor []byte, limit int,
	call pageCall) iter.Seq2[Item, error] {
	return func(yield func(Item, error) bool) {
		if err := cmp.Or(wrong, c.check(), checkValues(cursor)); err != nil {
			yield(Item{}, err)
			return
		}
		for ask := (pageRequest{cursor: cursor, missing: cmp.Or(limit, math.MaxInt)}); ask.missing > 0; {
			reply, err := c.fetchPage(ctx, key, ask, call)
			if err != nil {
				yield(Item{}, err)
				return
			}
			for _, one := range reply.GetEntries() {
				read := Read{State{string(one.Key), one.Values, one.Version}, one.Context, nil, one.ExpiresAtMs, reply.GetNowMs()}
				if !yield(Item{read, one.Type, ask.cursor}, nil) {
					return
				}
			}
			if reply.GetDone() {
				return
			}
			ask.cursor, ask.missing = reply.GetCursor(), ask.missing-len(reply.GetEntries())
		}
	}
}

func (c *Client) fetchPage(ctx context.Context, key string, ask pageRequest, call pageCall) (reply page, err error) {
	a := attempts{ctx: ctx, cluster: c.cluster, deadline: c.deadline(ctx)}
	err = a.run(route{c.bucket, key, reads}, func(to choice, sent time.Time) (*failure, error) {
		limit := a.deadline.Sub(sent)
		if to.hasOthers { // A shorter timeout loses no work: the node then returns a partial page.
			limit = min(limit, a.stretched(to.patience(2*c.cluster.failoverTimeout)))
		}
		ask.budgetUs = budgetUs(limit, to.roundTrip)
		if why := to.call(ctx, limit, func(ctx context.Context) (err error) {
			reply, err = call(ctx, to, ask)
			return err
		}); why != nil {
			return why, nil
		}
		if code := codes.Code(reply.GetCode()); code != codes.OK {
			return refusal(c.codeWithoutVersion(code, a.retries), reply.GetMessage()), nil
		}
		if sorted, ok := reply.(*pb.RangeReply); ok {
			to.noteVersion(sorted.Facts.GetStateVersion())
			c.cluster.note(to.link, func(h *health, now time.Time) { h.latencies[reads].note(now.Sub(sent), now) })
		}
		return nil, nil
	})
	return reply, err
}

// call makes a unary call outside the request stream, and records in the link's health whether the node has answered.
func (l *link) call(ctx context.Context, limit time.Duration, invoke func(context.Context) error) *failure {
	ctx, cancel := context.WithTimeout(l.outgoing(ctx), limit)
	defer cancel()
	err := invoke(ctx)
	if err == nil {
		l.cluster.note(l, (*health).noteServed)
		return nil
	}
	why := l.failureOf(err)
	if why.cause == silent && limit >= trialTimeout {
		l.cluster.note(l, func(h *health, now time.Time) { h.noteSilence(now, limit) })
	}
	return why
}
