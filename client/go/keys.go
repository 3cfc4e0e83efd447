package henge

import (
	"context"
	"time"

	"google.golang.org/grpc/codes"

	"henge/internal/pb"
)

const coversNothing = "this Seen covers no value: read the key, and pass the Seen of that read"

// Get reads a key. An absent key is not an error: its Read has no values, but its field Seen is valid for a later
// write.
func (c *Client) Get(ctx context.Context, key string, options ...Option) (Read, error) {
	c = c.With(options...)
	return c.reading(ctx, "get", func() (Read, error) { return c.get(ctx, key) })
}

func (c *Client) get(ctx context.Context, key string) (Read, error) {
	reply, err := c.newRequest(ctx, c.term(ctx), key, &pb.Request{Op: pb.Op_OP_GET}).send()
	if err != nil {
		return Read{}, err
	}
	return readOf(key, reply).resolved(c.resolver)
}

// Put replaces whatever the key holds.
func (c *Client) Put(ctx context.Context, key string, value []byte, options ...Option) (Receipt, error) {
	c = c.With(options...)
	return c.writing(ctx, "put", func() (Receipt, error) { return c.replace(ctx, key, pb.Op_OP_PUT, value, c.ttlMs()) })
}

// Delete deletes whatever the key holds.
func (c *Client) Delete(ctx context.Context, key string, options ...Option) (Receipt, error) {
	c = c.With(options...)
	return c.writing(ctx, "delete", func() (Receipt, error) { return c.replace(ctx, key, pb.Op_OP_DELETE, nil, nil) })
}

// PutOver replaces only the values that seen covers, which are those that the call that returned seen has shown. Other
// values stay as siblings, so a nil seen replaces nothing. Linearizable and typed buckets keep no siblings: there the
// error is [ErrConditionFailed] if the key has changed, or if it has a value and seen covers none.
func (c *Client) PutOver(ctx context.Context, key string, value []byte, seen Seen, options ...Option) (Receipt, error) {
	c = c.With(options...)
	return c.writing(ctx, "put", func() (Receipt, error) {
		return c.writeOver(ctx, key, &pb.Request{Op: pb.Op_OP_PUT, Value: value, Context: seen, TtlMs: c.ttlMs()})
	})
}

// DeleteSeen deletes only the values that seen covers, and fails as [Client.PutOver] does.
func (c *Client) DeleteSeen(ctx context.Context, key string, seen Seen, options ...Option) (Receipt, error) {
	c = c.With(options...)
	return c.writing(ctx, "delete", func() (Receipt, error) {
		if seen.coversNothing() {
			return Receipt{}, invalid(coversNothing)
		}
		return c.writeOver(ctx, key, &pb.Request{Op: pb.Op_OP_DELETE, Context: seen})
	})
}

func (c *Client) writeOver(ctx context.Context, key string, m *pb.Request) (Receipt, error) {
	within := c.term(ctx)
	known, err := c.awaitRing(ctx, within)
	if err != nil {
		return Receipt{}, err
	}
	// Nodes before release 0.7 don't know the context that covers nothing. They also ignore KeepsUnseen, and compare the
	// context in a typed bucket only with IfUnchanged.
	if m.KeepsUnseen = true; Seen(m.Context).coversNothing() {
		m.Context = nil
	}
	m.IfUnchanged = len(m.Context) > 0 && known.bucket(c.bucket).GetKind() == "typed"
	return c.newRequest(ctx, within, key, m).write()
}

// Touch makes the values of a key expire after the [TTL], counted from now. The default is the bucket's TTL.
func (c *Client) Touch(ctx context.Context, key string, options ...Option) (Receipt, error) {
	c = c.With(options...)
	return c.writing(ctx, "touch", func() (Receipt, error) {
		return c.write(ctx, key, &pb.Request{Op: pb.Op_OP_TOUCH, TtlMs: c.ttlMs()})
	})
}

// Persist removes the expiry of a key's values.
func (c *Client) Persist(ctx context.Context, key string, options ...Option) (Receipt, error) {
	c = c.With(options...)
	return c.writing(ctx, "persist", func() (Receipt, error) {
		return c.write(ctx, key, &pb.Request{Op: pb.Op_OP_PERSIST})
	})
}

// A Condition must hold for [Client.PutIf], [Client.DeleteIf] or an item of [Client.Transact].
type Condition struct {
	kind    pb.Condition
	version uint64
	value   []byte
	seen    Seen
}

// Unchanged holds if nobody has written the key since the call that returned seen. It works in any bucket.
func Unchanged(seen Seen) Condition { return Condition{seen: seen} }

// Absent holds if the key has no value. [Client.PutIf] takes it in any bucket.
func Absent() Condition { return Condition{kind: pb.Condition_CONDITION_ABSENT} }

// HasValue holds if the key has this value. It needs a linearizable bucket.
func HasValue(value []byte) Condition {
	return Condition{kind: pb.Condition_CONDITION_VALUE, value: value}
}

// HasVersion holds if the key has this version. An absent key has version 0. It needs a linearizable bucket.
func HasVersion(version uint64) Condition {
	if version == 0 {
		return Absent()
	}
	return Condition{kind: pb.Condition_CONDITION_VERSION, version: version}
}

// PutIf writes the value if the condition holds. Otherwise the error is [ErrConditionFailed].
func (c *Client) PutIf(ctx context.Context, key string, value []byte, when Condition,
	options ...Option) (Receipt, error) {
	c = c.With(options...)
	return c.writing(ctx, "put_if", func() (Receipt, error) {
		return c.writeIf(ctx, key, when, pb.Op_OP_PUT, &pb.Request{Op: pb.Op_OP_SET, Value: value, TtlMs: c.ttlMs()})
	})
}

// DeleteIf deletes the key if the condition holds. Otherwise the error is [ErrConditionFailed].
func (c *Client) DeleteIf(ctx context.Context, key string, when Condition, options ...Option) (Receipt, error) {
	c = c.With(options...)
	return c.writing(ctx, "delete_if", func() (Receipt, error) {
		return c.writeIf(ctx, key, when, pb.Op_OP_DELETE, &pb.Request{Op: pb.Op_OP_DELETE_IF})
	})
}

func (c *Client) writeIf(ctx context.Context, key string, when Condition, withSeen pb.Op,
	m *pb.Request) (Receipt, error) {
	m.Condition, m.Version, m.Expected = when.kind, when.version, when.value
	if when.kind == pb.Condition_CONDITION_NONE {
		if when.seen.coversNothing() {
			return Receipt{}, invalid(coversNothing)
		}
		m.Op, m.Context, m.IfUnchanged = withSeen, when.seen, true
	}
	return c.write(ctx, key, m)
}

// Increment adds to a counter in a linearizable or typed bucket, and returns the sum. Only a new counter gets the
// [TTL].
func (c *Client) Increment(ctx context.Context, key string, by int64, options ...Option) (int64, error) {
	c = c.With(options...)
	return perform(ctx, c, "increment", func() (int64, error) { return c.increment(ctx, key, by) })
}

func (c *Client) increment(ctx context.Context, key string, by int64) (int64, error) {
	if c.sites != 0 {
		return 0, invalid("Increment can't tell how many sites have it: give it Sites(0), or use WAITSITES on a Redis port")
	}
	m := &pb.Request{Op: pb.Op_OP_INCREMENT, Delta: by, TtlMs: c.ttlMs()}
	reply, err := c.newRequest(ctx, c.term(ctx), key, m).send()
	return reply.GetNumber(), err
}

func (c *Client) write(ctx context.Context, key string, m *pb.Request) (Receipt, error) {
	return c.newRequest(ctx, c.term(ctx), key, m).write()
}

func (c *Client) replace(ctx context.Context, key string, op pb.Op, value []byte, ttlMs *uint64) (Receipt, error) {
	within := c.term(ctx)
	known, err := c.awaitRing(ctx, within)
	if err != nil {
		return Receipt{}, err
	}
	write := func(op pb.Op, replace bool, seen Seen) (Receipt, error) {
		m := &pb.Request{Op: op, Value: value, TtlMs: ttlMs, Replace: replace, Context: seen}
		return c.newRequest(ctx, within, key, m).write()
	}
	bucket := known.bucket(c.bucket)
	mayBeVersioned := bucket == nil || bucket.Kind == "versioned"
	if mayBeVersioned && known.ReplacingWrites {
		return write(op, true, nil)
	}
	// Before cluster version 0.6, the client must read the key to get the context of the values that it replaces.
	for rounds := (attempts{ctx: ctx, cluster: c.cluster, term: within}); mayBeVersioned; {
		read, err := c.readBefore(ctx, within.deadline, key, op == pb.Op_OP_PUT)
		if err != nil {
			return Receipt{}, err
		}
		within.isUnderWay = true
		if facts := read.GetFacts(); facts.GetLinearizable() || facts.GetTyped() {
			break
		} else if facts.GetWithoutOwner() && op == pb.Op_OP_DELETE {
			return Receipt{}, notApplied(codes.Unavailable,
				"no owner of the key answers, and their values would come back after a delete: try again")
		}
		receipt, err := write(op, false, read.GetContext())
		if refusalOf(err) != codes.FailedPrecondition || op != pb.Op_OP_PUT {
			receipt.Blind = err == nil && read == nil
			return receipt, err
		}
		// Other writers have added so many concurrent versions since the read that the key takes no more. Read it
		// again.
		if err := rounds.pause(refusal(codes.Unavailable, err.(*Error).Message)); err != nil {
			return Receipt{}, err
		}
	}
	if op == pb.Op_OP_PUT {
		op = pb.Op_OP_SET
	}
	return write(op, false, nil)
}

// readBefore reads the key before a put or delete, to get its causal context. It returns nil if the cluster can't serve
// the read and the write is a sloppy (not strict) put. Such a put must stay available, so it goes on without a context.
func (c *Client) readBefore(ctx context.Context, deadline time.Time, key string, forPut bool) (*pb.Reply, error) {
	mayBeBlind := forPut && !c.isStrict()
	read := func(quorum int, limit time.Duration) (*pb.Reply, bool, error) {
		r := c.With(Quorum(quorum)).newRequest(ctx, termOf(limit), key, &pb.Request{Op: pb.Op_OP_GET})
		r.givesWay = mayBeBlind
		reply, err := r.send()
		return reply, refusalOf(err) == codes.Unavailable || refusalOf(err) == codes.DeadlineExceeded, err
	}
	quorum := 0
	// Try the bucket's quorum first, which sees more versions, and then fall back to one replica.
	if c.quorum == 1 && !c.isStrict() {
		if reply, isOutOfReach, err := read(0, min(time.Until(deadline)/2, c.cluster.failoverTimeout)); !isOutOfReach {
			return reply, err
		}
		quorum = 1
	}
	reply, isOutOfReach, err := read(quorum, time.Until(deadline)/time.Duration(1+oneIf(mayBeBlind)))
	if isOutOfReach && mayBeBlind {
		return nil, nil
	}
	return reply, err
}
