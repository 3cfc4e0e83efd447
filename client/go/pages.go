package henge

import (
	"cmp"
	"context"
	"errors"
	"fmt"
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

// ErrValueOmitted says that a string is too long for a scan, which has listed its key without the value.
var ErrValueOmitted = errors.New("henge: the string is too long for a scan")

// An Item is a key of a scan or a range. In a range, its Facts are those of its page.
type Item struct {
	Read
	Type   string // The key's Redis type, in a typed bucket. Keys of types other than string come without a value.
	Cursor []byte // A scan or range from this cursor repeats the page of this item.
}

// Exists reports whether the key holds anything, also if the item comes without a value.
func (i Item) Exists() bool { return i.Type != "" || i.State.Exists() }

// ValueOmitted reports whether the key is a string of over 3 MiB, which a scan lists without its value.
func (i Item) ValueOmitted() bool { return i.Type == "string" && len(i.Values) == 0 }

// Value is [State.Value], but fails with [ErrValueOmitted] for a string that is too long for a scan.
func (i Item) Value() ([]byte, error) {
	if i.ValueOmitted() {
		return nil, fmt.Errorf("%w: read %q with GETRANGE through Execute", ErrValueOmitted, i.Key)
	}
	return i.State.Value()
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
	// OnPartial gets the facts of each page that fewer than R owners have answered, before the page's items, and also if
	// it has none. Such a page may lack keys, and show deleted keys or older values.
	OnPartial func(*Facts)
}

// Scan yields the live keys of a bucket in the order of the ring. The sequence ends after an error.
func (c *Client) Scan(ctx context.Context, query ScanQuery, options ...Option) iter.Seq2[Item, error] {
	c = c.With(options...)
	parts := cmp.Or(query.Parts, 1)
	wrong := checkKey(query.Prefix, 0)
	if parts > partsMax || query.Part < 0 || query.Part >= parts {
		wrong = invalid("there is no part %d of %d: give 1 to %d parts, and count them from 0", query.Part, parts, partsMax)
	}
	call := func(ctx context.Context, to choice, ask pageRequest) (page, error) {
		reply, err := to.kv.Scan(ctx, &pb.ScanPageRequest{Bucket: c.bucket, Prefix: []byte(query.Prefix), Cursor: ask.cursor,
			Quorum: c.quorumField(), Strict: c.strict, BudgetUs: ask.budgetUs, AsksOthers: to.hasOthers,
			KnowsTypes: true, KnowsCollections: true, KnowsTablets: true, Part: uint32(query.Part), Parts: uint32(parts)})
		if err == nil && reply.Code == 0 && parts > 1 && int(reply.Parts) != parts {
			reply.Code = uint32(codes.Unimplemented)
			reply.Message = "this node is of a release without parallel scans: upgrade the cluster to 0.6, or scan in one part"
		}
		return reply, err
	}
	return c.pages(ctx, wrong, RangeQuery{Cursor: query.Cursor}, call)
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
	return c.pages(ctx, wrong, query, call)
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

// pages yields the items of the pages that call returns. The query of a scan has only a cursor.
func (c *Client) pages(ctx context.Context, wrong error, query RangeQuery, call pageCall) iter.Seq2[Item, error] {
	return func(yield func(Item, error) bool) {
		if err := cmp.Or(wrong, c.check(), checkValues(query.Cursor)); err != nil {
			yield(Item{}, err)
			return
		}
		for ask := (pageRequest{cursor: query.Cursor, missing: cmp.Or(query.Limit, math.MaxInt)}); ask.missing > 0; {
			reply, err := c.fetchPage(ctx, query.Prefix, ask, call)
			if err != nil {
				yield(Item{}, err)
				return
			}
			var facts *Facts
			if sorted, ok := reply.(*pb.RangeReply); ok {
				facts = sorted.Facts
			}
			if facts.GetPartial() && query.OnPartial != nil {
				query.OnPartial(facts)
			}
			for _, one := range reply.GetEntries() {
				read := Read{State{string(one.Key), one.Values, one.Version}, one.Context, facts, one.ExpiresAtMs, reply.GetNowMs()}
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
