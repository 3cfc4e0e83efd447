package henge

import (
	"bytes"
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

// ErrValueOmitted says that a scan or a range has listed a key without its value. Either the string is too long, or the
// query has asked only for keys.
var ErrValueOmitted = errors.New("henge: the item comes without its value")

// An Item is a key of a scan or a range. Its Facts are those of its page.
type Item struct {
	Read
	Type   string // The key's Redis type, in a typed bucket. Keys of types other than string come without a value.
	Cursor []byte // A scan or range from this cursor repeats the page of this item.

	isKeyOnly bool
}

// Exists reports whether the key holds anything, also if the item comes without a value.
func (i Item) Exists() bool { return i.isKeyOnly || i.Type != "" || i.State.Exists() }

// ValueOmitted reports whether the item lacks the key's value, because that is a string of over 3 MiB, or because the
// query has asked only for keys.
func (i Item) ValueOmitted() bool { return i.isKeyOnly || (i.Type == "string" && len(i.Values) == 0) }

// Value is [State.Value], but fails with [ErrValueOmitted] if the item lacks the key's value.
func (i Item) Value() ([]byte, error) {
	if i.isKeyOnly {
		return nil, fmt.Errorf("%w: get %q, or read the range without KeysOnly", ErrValueOmitted, i.Key)
	} else if i.ValueOmitted() {
		return nil, fmt.Errorf("%w: the string is too long for a scan, so read %q with GETRANGE through Execute",
			ErrValueOmitted, i.Key)
	}
	return i.State.Value()
}

// A Page is one reply of a scan or a range. It may be short or empty before the last one.
type Page struct {
	Items []Item
	// Cursor leads to the next page, in a query that is otherwise the same. It works in any process and in any SDK.
	Cursor []byte
	Done   bool   // True if no key follows this page.
	Facts  *Facts // How the cluster has served a range. In a scan they are all zero.
}

// A ScanQuery selects keys. Its zero value is the whole bucket.
type ScanQuery struct {
	Prefix      string
	Cursor      []byte
	Part, Parts int // A parallel scan divides the keys into Parts parts, and reads number Part, counted from 0.
}

// A RangeQuery selects keys under a hash tag, in a versioned or typed bucket.
type RangeQuery struct {
	Prefix     string // It must contain a whole hash tag, as "{user7}:order:" does, except in a together bucket.
	Start, End string // Each bound is a whole key with the prefix, or empty. Start is included, and End is not.
	Reverse    bool
	Limit      int // The most keys of the whole range, or of the one page of [Client.RangePage]. 0 sets no limit.
	Cursor     []byte
	// OnPartial gets the facts of each page that fewer than R owners have answered, before the page's items, and also if
	// it has none. Such a page may lack keys, and show deleted keys or older values.
	OnPartial func(*Facts)
	KeysOnly  bool // The items have nothing but their keys: no value, type, expiry or Seen.
}

// Scan yields the live keys of a bucket in the order of the ring. The sequence ends after an error.
func (c *Client) Scan(ctx context.Context, query ScanQuery, options ...Option) iter.Seq2[Item, error] {
	c = c.With(options...)
	return itemsOf(query.Cursor, 0, func(cursor []byte, _ int) (Page, error) {
		next := query
		next.Cursor = cursor
		return c.ScanPage(ctx, next)
	})
}

// Range yields the live keys under a hash tag in sorted order. The sequence ends after an error.
func (c *Client) Range(ctx context.Context, query RangeQuery, options ...Option) iter.Seq2[Item, error] {
	c = c.With(options...)
	return itemsOf(query.Cursor, query.Limit, func(cursor []byte, missing int) (Page, error) {
		next := query
		next.Cursor, next.Limit = cursor, min(missing, pageKeys)
		return c.RangePage(ctx, next)
	})
}

// itemsOf yields the items of one page after another. A limit of 0 stands for all.
func itemsOf(first []byte, limit int, fetch func(cursor []byte, missing int) (Page, error)) iter.Seq2[Item, error] {
	return func(yield func(Item, error) bool) {
		for cursor, missing := first, cmp.Or(limit, math.MaxInt); ; {
			page, err := fetch(cursor, missing)
			if err != nil {
				yield(Item{Facts: page.Facts}, err)
				return
			}
			for _, item := range page.Items {
				if !yield(item, nil) {
					return
				}
			}
			if cursor, missing = page.Cursor, missing-len(page.Items); page.Done || missing <= 0 {
				return
			}
		}
	}
}

// ScanPage returns the page of a scan that begins at the query's cursor.
func (c *Client) ScanPage(ctx context.Context, query ScanQuery, options ...Option) (Page, error) {
	c = c.With(options...)
	parts, cursor := cmp.Or(query.Parts, 1), bytes.Clone(query.Cursor)
	wrong := checkKey(query.Prefix, 0)
	if parts > partsMax || query.Part < 0 || query.Part >= parts {
		wrong = invalid("there is no part %d of %d: give 1 to %d parts, and count them from 0", query.Part, parts, partsMax)
	}
	call := func(ctx context.Context, to choice, budgetUs uint64) (pageReply, error) {
		reply, err := to.kv.Scan(ctx, &pb.ScanPageRequest{Bucket: c.bucket, Prefix: []byte(query.Prefix), Cursor: cursor,
			Quorum: c.quorumField(), Strict: c.strict, BudgetUs: budgetUs, AsksOthers: to.hasOthers,
			KnowsTypes: true, KnowsCollections: true, KnowsTablets: true, Part: uint32(query.Part), Parts: uint32(parts)})
		if err == nil && reply.Code == 0 && parts > 1 && int(reply.Parts) != parts {
			reply.Code = uint32(codes.Unimplemented)
			reply.Message = "this node is of a release without parallel scans: upgrade the cluster to 0.6, or scan in one part"
		}
		return reply, err
	}
	return c.page(ctx, pageRequest{"scan", query.Prefix, cursor, false, wrong, call})
}

// RangePage returns the page of a range that begins at the query's cursor. The page has at most query.Limit keys, or
// 1,000 without a limit.
func (c *Client) RangePage(ctx context.Context, query RangeQuery, options ...Option) (Page, error) {
	c = c.With(options...)
	cursor := bytes.Clone(query.Cursor)
	wrong := cmp.Or(checkKey(query.Prefix, 0), checkKey(query.Start, 0), checkKey(query.End, 0))
	if query.Limit < 0 {
		wrong = invalid("the limit is %d: give a number of keys, or 0 for all", query.Limit)
	}
	call := func(ctx context.Context, to choice, budgetUs uint64) (pageReply, error) {
		return to.kv.Range(ctx, &pb.RangeRequest{Bucket: c.bucket, Prefix: []byte(query.Prefix), Start: []byte(query.Start),
			End: []byte(query.End), Reverse: query.Reverse, Limit: uint32(min(query.Limit, math.MaxInt32)), Cursor: cursor,
			Quorum: c.quorumField(), Mode: c.mode(), BudgetUs: budgetUs, AsksOthers: to.hasOthers, KeysOnly: query.KeysOnly})
	}
	page, err := c.page(ctx, pageRequest{"range", query.Prefix, cursor, query.KeysOnly, wrong, call})
	if page.Facts.Partial && query.OnPartial != nil {
		query.OnPartial(page.Facts)
	}
	return page, err
}

// A pageReply is the reply to a scan or a range.
type pageReply interface {
	GetCode() uint32
	GetMessage() string
	GetEntries() []*pb.ScanEntry
	GetCursor() []byte
	GetDone() bool
	GetNowMs() int64
}

type pageRequest struct {
	operation, prefix string
	cursor            []byte
	keysOnly          bool
	wrong             error // What is wrong with the query, if anything.
	call              func(ctx context.Context, to choice, budgetUs uint64) (pageReply, error)
}

func (c *Client) page(ctx context.Context, request pageRequest) (Page, error) {
	reply, err := perform(ctx, c, request.operation, func() (pageReply, error) { return c.fetchPage(ctx, request) })
	if err != nil {
		return Page{Facts: &Facts{}}, err
	}
	sorted, _ := reply.(*pb.RangeReply)
	page := Page{Cursor: reply.GetCursor(), Done: reply.GetDone(), Facts: orNoFacts(sorted.GetFacts())}
	page.Items = make([]Item, len(reply.GetEntries()))
	for i, one := range reply.GetEntries() {
		if request.keysOnly { // Nodes before release 0.7 send whole entries all the same.
			one = &pb.ScanEntry{Key: one.Key}
		}
		state := State{string(one.Key), one.Values, one.Version}
		read := Read{state, one.Context, page.Facts, one.ExpiresAtMs, reply.GetNowMs()}
		page.Items[i] = Item{read, one.Type, request.cursor, request.keysOnly}
	}
	return page, nil
}

func (c *Client) fetchPage(ctx context.Context, request pageRequest) (reply pageReply, err error) {
	if err := cmp.Or(request.wrong, c.check(), checkValues(request.cursor)); err != nil {
		return nil, err
	}
	a := attempts{ctx: ctx, cluster: c.cluster, term: c.term(ctx)}
	err = a.run(route{c.bucket, request.prefix, reads}, func(to choice, sent time.Time) (why *failure, _ error) {
		call := single[pageReply]{limit: a.deadline.Sub(sent),
			invoke: func(ctx context.Context, budgetUs uint64) (pageReply, error) { return request.call(ctx, to, budgetUs) }}
		if to.hasOthers { // A shorter timeout loses no work: the node then returns a partial page.
			call.limit = min(call.limit, a.stretched(to.patience(2*c.cluster.failoverTimeout)))
		}
		if reply, why = call.send(&a, to); why != nil {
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

// RangeBounds select the keys of [Client.CountRange] and [Client.DeleteRange].
type RangeBounds struct {
	Prefix, Start, End string // As in a [RangeQuery].
	Cursor             []byte // The cursor of a failed call with the same bounds, to go on where that one stopped.
}

// A RangeCount tells how far the count or the delete of a range has come. It is valid also beside an error.
type RangeCount struct {
	Count  int64  // The keys that this call has counted or deleted. A delete misses those of a step without an answer.
	Cursor []byte // After a failure, the same call goes on from here. It is nil after a success.
	// Facts are those of the last step, or of an earlier one with Facts.Partial. Such a step may have missed keys.
	Facts *Facts
}

// CountRange counts the live keys of a range in a versioned or typed bucket. A large range takes several steps, which
// show different instants. [Timeout] bounds each step, and the context all of them.
func (c *Client) CountRange(ctx context.Context, bounds RangeBounds, options ...Option) (RangeCount, error) {
	return c.With(options...).loopOverRange(ctx, "count_range", pb.Op_OP_COUNT_RANGE, bounds)
}

// DeleteRange deletes the keys of a range in the steps of [Client.CountRange], and so not atomically. A key that is
// written meanwhile may stay or go. Once some keys are deleted, each error is [ErrOutcomeUnknown].
func (c *Client) DeleteRange(ctx context.Context, bounds RangeBounds, options ...Option) (RangeCount, error) {
	return c.With(options...).loopOverRange(ctx, "delete_range", pb.Op_OP_DELETE_RANGE, bounds)
}

func (c *Client) loopOverRange(ctx context.Context, operation string, op pb.Op,
	bounds RangeBounds) (RangeCount, error) {
	loop := rangeLoop{client: c, op: op, bounds: bounds, sum: RangeCount{Cursor: bytes.Clone(bounds.Cursor)}}
	_, err := perform(ctx, c, operation, func() (none struct{}, _ error) { return none, loop.run(ctx) })
	loop.sum.Facts = orNoFacts(loop.sum.Facts)
	return loop.sum, err
}

// A rangeLoop is one call of CountRange or DeleteRange.
type rangeLoop struct {
	client     *Client
	op         pb.Op
	bounds     RangeBounds
	sum        RangeCount
	hasDeleted bool // True if a finished step has deleted keys, or if an attempt of it without an answer may have.
}

func (l *rangeLoop) run(ctx context.Context) error {
	if err := cmp.Or(checkKey(l.bounds.Start, 0), checkKey(l.bounds.End, 0), checkValues(l.sum.Cursor)); err != nil {
		return err
	} else if isMutation(l.op) && l.client.sites != 0 {
		return invalid("DeleteRange can't wait for other sites: give it Sites(0)")
	}
	for {
		isDone, err := l.step(ctx)
		if isDone {
			l.sum.Cursor = nil
			return nil
		} else if err == nil && l.client.cluster.closing.Err() != nil {
			// The close would break off a later step, whose keys could then not be counted.
			err = closedError()
		}
		if failed, ok := err.(*Error); ok && l.hasDeleted {
			partly := fmt.Sprintf("at least %d keys of the range are deleted, so go on from the cursor", l.sum.Count)
			return &Error{Code: failed.Code, Message: partly + ": " + failed.Message, Unknown: true, cause: failed.cause}
		} else if err != nil {
			return err
		}
	}
}

func (l *rangeLoop) step(ctx context.Context) (isDone bool, err error) {
	c := l.client
	r := c.newRequest(ctx, c.term(ctx), l.bounds.Prefix, &pb.Request{Op: l.op,
		Range: &pb.RangeBounds{Start: []byte(l.bounds.Start), End: []byte(l.bounds.End), Cursor: l.sum.Cursor}})
	reply, err := r.send()
	if err != nil {
		// A node that began the step after the end of the call would delete what the program writes next.
		c.cluster.sleep(ctx, time.Until(r.lateUntil))
		return false, err
	}
	l.hasDeleted = l.hasDeleted || (r.writes() && (reply.Number > 0 || r.doubt != ""))
	l.sum.Count, l.sum.Cursor = l.sum.Count+reply.Number, reply.Cursor
	if !l.sum.Facts.GetPartial() {
		l.sum.Facts = reply.Facts
	}
	return reply.Done, nil
}
