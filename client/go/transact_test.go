package henge_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"henge"
)

func failedItem(err error) int {
	if index, ok := err.(*henge.Error).FailedItem(); ok {
		return index
	}
	return -1
}

func TestATransactionNamesTheItemThatFails(t *testing.T) {
	client, key := begin(t, typed)
	ctx, put := t.Context(), henge.PutItem(key, []byte("a"))
	items := []henge.TransactItem{henge.IncrementItem(key+"n", 1<<61), put.If(henge.Absent())}
	first := must(client.Transact(ctx, items))
	equal(t, []int64{first.Items[0].Number, first.Items[1].Number}, []int64{1 << 61, 0})
	receipt, err := client.Transact(ctx, items)
	fails(t, err, "", henge.ErrConditionFailed, henge.ErrNotApplied)
	equal(t, failedItem(err), 1)
	equal(t, receipt.Facts != nil, true)
	must(client.Transact(ctx, []henge.TransactItem{put.If(henge.Unchanged(first.Items[1].Seen))}))
	must(client.Transact(ctx, []henge.TransactItem{put})) // The modifiers have left the item as it was.
	read := must(client.GetMany(ctx, []string{key, key + "n"}))[key+"n"]
	equal(t, text(read.State), "2305843009213693952")
	equal(t, read.Facts.Snapshot, true)
}

func TestATransactionDropsNoTTLAndNoCondition(t *testing.T) {
	client, key := begin(t, typed)
	ctx, first, other := t.Context(), henge.PutItem(key, nil), henge.PutItem("k", nil)
	for words, item := range map[string]henge.TransactItem{
		"0 bytes":       {},
		"1048577 bytes": henge.PutItem("k", make([]byte, 1<<20+1)),
		"negative":      other.WithTTL(-1),
		"no versions":   other.If(henge.HasVersion(1)),
		"or values":     other.If(henge.HasValue(nil)),
		"context":       other.If(henge.Unchanged(nil)),
	} {
		err := errorOf(client.Transact(ctx, []henge.TransactItem{first, item}))
		fails(t, err, words, henge.ErrInvalidArgument)
		equal(t, failedItem(err), 1)
	}
	hourly, timed := client.With(henge.TTL(time.Hour)), []henge.TransactItem{first.WithTTL(time.Minute)}
	for words, err := range map[string]error{
		"no option TTL":       errorOf(client.Transact(ctx, timed, henge.TTL(time.Hour))),
		"client's option TTL": errorOf(hourly.Transact(ctx, []henge.TransactItem{first})),
		"1 to 100":            errorOf(client.Transact(ctx, slices.Repeat([]henge.TransactItem{other}, 1<<17))),
	} {
		fails(t, err, words, henge.ErrInvalidArgument)
	}
	equal(t, must(client.Get(ctx, key)).Exists(), false)
	must(hourly.Transact(ctx, timed))
	left, expires := must(client.Get(ctx, key)).TTL()
	equal(t, expires && left < 2*time.Minute, true)
}

func TestAKeyThatCantBeSentFailsWithoutTheOthersOfItsSnapshot(t *testing.T) {
	client, key := begin(t, typed)
	reads, err := client.GetMany(t.Context(), []string{key, ""})
	fails(t, err, "0 bytes", henge.ErrInvalidArgument)
	equal(t, errors.Is(err.(*henge.BatchError).Failed[key], henge.ErrInvalidArgument), false)
	equal(t, len(reads)+len(err.(*henge.BatchError).Failed), 2)
}

func TestAMereKeyOfARangeDoesNotLookAbsent(t *testing.T) {
	client, key := begin(t, typed)
	must(client.Execute(t.Context(), []string{"SADD", key + "a", "member"}))
	must(client.Put(t.Context(), key+"b", []byte("text")))
	whole := must(client.RangePage(t.Context(), henge.RangeQuery{Prefix: key})).Items
	equal(t, []string{whole[0].Type, whole[1].Type, string(must(whole[1].Value()))}, []string{"set", "string", "text"})
	query := henge.RangeQuery{Prefix: key, KeysOnly: true}
	equal(t, keysOf(client.Range(t.Context(), query)), []string{key + "a", key + "b"})
	for item, err := range client.Range(t.Context(), query) {
		equal(t, must(item, err).Exists() && item.ValueOmitted(), true)
		fails(t, errorOf(item.Value()), "without KeysOnly", henge.ErrValueOmitted)
	}
}

func TestALoopThatCantBeginKeepsItsCursor(t *testing.T) {
	client, key := begin(t)
	bounds := henge.RangeBounds{Prefix: "{" + key + "}", Cursor: []byte("here")}
	fails(t, errorOf(client.DeleteRange(t.Context(), bounds, henge.Sites(1))), "Sites(0)", henge.ErrInvalidArgument)
	sum, err := client.DeleteRange(ended(), bounds)
	fails(t, err, "", context.Canceled, henge.ErrNotApplied)
	equal(t, string(sum.Cursor), "here")
	client.Close()
	sum, err = client.CountRange(t.Context(), bounds)
	fails(t, err, "", henge.ErrClosed)
	equal(t, string(sum.Cursor) == "here" && sum.Facts != nil, true)
}

func TestADeleteOfARangeOutlastsTheValidityOfItsLostStep(t *testing.T) {
	const timeout = time.Second
	direct, key := begin(t)
	client, relay := relayed(t, henge.FailoverTimeout(patience))
	bounds := henge.RangeBounds{Prefix: "{" + key + "}"}
	must(direct.Put(t.Context(), bounds.Prefix, nil, henge.Quorum(3)))
	relay.mute()
	begun, result := time.Now(), make(chan error, 1)
	go func() { result <- errorOf(client.DeleteRange(t.Context(), bounds, henge.Timeout(timeout))) }()
	until(t, "the delete", func() bool {
		return len(result) > 0 || must(direct.CountRange(t.Context(), bounds)).Count == 0
	})
	relay.cut()
	fails(t, receive(t, result), "may have been applied", henge.ErrOutcomeUnknown)
	equal(t, time.Since(begun) >= timeout, true)
}
