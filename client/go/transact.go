package henge

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"henge/internal/pb"
)

const (
	transactionBytesMax = 4 << 20
	// A node refuses over 100 items. Far more could make a frame too large with their encoding alone, which would end
	// the stream that all calls share.
	sendableItemsMax = 1 << 16
)

// A TransactItem is what a transaction does with one key. [PutItem], [DeleteItem], [IncrementItem] and [CheckItem]
// make one.
type TransactItem struct {
	kind  pb.Item_Kind
	key   string
	value []byte
	delta int64
	ttl   *time.Duration
	when  *Condition
}

// PutItem replaces whatever the key holds, and its expiry.
func PutItem(key string, value []byte) TransactItem {
	return TransactItem{kind: pb.Item_KIND_PUT, key: key, value: value}
}

// DeleteItem deletes the key, if it is there.
func DeleteItem(key string) TransactItem { return TransactItem{kind: pb.Item_KIND_DELETE, key: key} }

// IncrementItem adds to a counter, as [Client.Increment] does.
func IncrementItem(key string, by int64) TransactItem {
	return TransactItem{kind: pb.Item_KIND_INCREMENT, key: key, delta: by}
}

// CheckItem changes nothing. It makes the transaction depend on the condition that [TransactItem.If] gives it.
func CheckItem(key string) TransactItem { return TransactItem{kind: pb.Item_KIND_CHECK, key: key} }

// WithTTL returns a put or an increment whose value lasts so long; 0 is forever. Without it, the bucket decides. Only a
// new counter gets the TTL.
func (i TransactItem) WithTTL(ttl time.Duration) TransactItem {
	i.ttl = &ttl
	return i
}

// If returns the item with this as its only condition, which must be [Absent] or [Unchanged].
func (i TransactItem) If(when Condition) TransactItem {
	i.when = &when
	return i
}

// A TransactReceipt is the result of a transaction that the quorum has on disk.
type TransactReceipt struct {
	Items    []ItemReceipt // One for each item, in their order.
	Facts    *Facts
	Attempts int
}

// An ItemReceipt tells how a transaction has left the key of one item.
type ItemReceipt struct {
	Seen   Seen  // The causal context for the next write of the key.
	Number int64 // The sum of an increment, and 0 for any other item.
}

// Transact applies all items or none, in a typed bucket. It takes up to 100 items on different keys, with 4 MiB of
// keys, values and contexts. The keys must have one hash tag, unless the bucket is a together one.
//
// If a condition doesn't hold, the error is [ErrConditionFailed]. [Error.FailedItem] tells which item has caused a
// refusal. The option [TTL] is refused, because each item has its own. So if the client has that option, each put and
// increment needs [TransactItem.WithTTL].
func (c *Client) Transact(ctx context.Context, items []TransactItem, options ...Option) (TransactReceipt, error) {
	hasOwnTTL := new(Client).With(options...).hasTTL
	c = c.With(options...)
	receipt, err := perform(ctx, c, "transact", func() (TransactReceipt, error) {
		if hasOwnTTL {
			return TransactReceipt{}, invalid("a transaction takes no option TTL: give its items one with WithTTL")
		}
		return c.transact(ctx, items)
	})
	receipt.Facts = orNoFacts(receipt.Facts)
	return receipt, err
}

func (c *Client) transact(ctx context.Context, items []TransactItem) (TransactReceipt, error) {
	if len(items) == 0 || len(items) > sendableItemsMax {
		return TransactReceipt{}, invalid("the transaction has %d items: give 1 to 100", len(items))
	}
	m := &pb.Request{Op: pb.Op_OP_TRANSACT, Items: make([]*pb.Item, len(items))}
	for i, item := range items {
		m.Items[i] = item.message()
		if wrong, ok := item.check(c.hasTTL).(*Error); ok {
			wrong.Message, wrong.failedItem = fmt.Sprintf("the item at index %d is wrong: %s", i, wrong.Message), i+1
			return TransactReceipt{}, wrong
		}
	}
	if size := bytesOfItems(m.Items); size > transactionBytesMax {
		return TransactReceipt{}, invalid("the transaction has %d bytes of keys, values and contexts, and a node takes "+
			"at most 4 MiB: split it", size)
	}
	r := c.newRequest(ctx, c.term(ctx), items[0].key, m)
	reply, err := r.send()
	if err != nil {
		return TransactReceipt{}, err
	}
	receipt := TransactReceipt{make([]ItemReceipt, len(reply.Results)), reply.Facts, r.retries + 1}
	for i, result := range reply.Results {
		receipt.Items[i] = ItemReceipt{result.Context, result.Number}
	}
	return receipt, nil
}

// check rejects what the protocol can't carry. The node checks the rest.
func (i TransactItem) check(clientHasTTL bool) error {
	var seen Seen
	if i.when != nil {
		seen = i.when.seen
	}
	switch {
	case i.when != nil && i.when.kind != pb.Condition_CONDITION_NONE && i.when.kind != pb.Condition_CONDITION_ABSENT:
		return invalid("a transaction compares no versions or values: give the condition Absent or Unchanged")
	case i.ttl != nil && *i.ttl < 0:
		return invalid("the TTL is %v: give no negative time", *i.ttl)
	case i.ttl == nil && clientHasTTL && (i.kind == pb.Item_KIND_PUT || i.kind == pb.Item_KIND_INCREMENT):
		return invalid("the client's option TTL doesn't hold in a transaction: give the item one with WithTTL")
	}
	return cmp.Or(checkKey(i.key, 1), checkValues(i.value, seen))
}

func (i TransactItem) message() *pb.Item {
	m := &pb.Item{Kind: i.kind, Key: []byte(i.key), Value: i.value, Delta: i.delta}
	if i.ttl != nil {
		m.TtlMs = milliseconds(*i.ttl)
	}
	if i.when != nil && i.when.kind == pb.Condition_CONDITION_ABSENT {
		m.IfAbsent = true
	} else if i.when != nil {
		// A nil slice would leave the field out, and so turn an empty context into no condition.
		m.IfUnchanged = append([]byte{}, i.when.seen...)
	}
	return m
}

func bytesOfItems(items []*pb.Item) (count int) {
	for _, item := range items {
		count += len(item.Key) + len(item.Value) + len(item.IfUnchanged)
	}
	return count
}
