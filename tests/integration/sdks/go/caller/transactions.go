package main

import (
	"context"
	"encoding/hex"
	"errors"
	"strconv"
	"strings"
	"time"

	"henge"
)

// A lasting result counts also if its call has failed.
type lasting map[string]any

func itemOf(word string) henge.TransactItem {
	parts := strings.Split(word, ",")
	kind, key, value, ttl, condition := parts[0], parts[1], parts[2], parts[3], parts[4]
	item := henge.CheckItem(key)
	switch kind {
	case "put":
		item = henge.PutItem(key, []byte(expanded(value)))
	case "delete":
		item = henge.DeleteItem(key)
	case "increment":
		item = henge.IncrementItem(key, must(strconv.ParseInt(value, 10, 64)))
	}
	if ttl != "" {
		item = item.WithTTL(millisecondsOf(ttl))
	}
	if condition == "absent" {
		return item.If(henge.Absent())
	} else if condition != "" {
		return item.If(henge.Unchanged(must(hex.DecodeString(condition))))
	}
	return item
}

func transact(ctx context.Context, client *henge.Client, words []string) (lasting, error) {
	var items []henge.TransactItem
	for _, word := range words {
		if word != "-" {
			items = append(items, itemOf(word))
		}
	}
	receipt, err := client.Transact(ctx, items)
	if failed, ok := errors.AsType[*henge.Error](err); ok {
		if index, ok := failed.FailedItem(); ok {
			return lasting{"item": index}, err
		}
		return lasting{"item": nil}, err
	}
	var contexts []string
	var numbers []int64
	for _, item := range receipt.Items {
		contexts, numbers = append(contexts, hex.EncodeToString(item.Seen)), append(numbers, item.Number)
	}
	return lasting{"contexts": contexts, "numbers": numbers}, err
}

func readMany(ctx context.Context, client *henge.Client, keys []string) (results []any) {
	reads, err := client.GetMany(ctx, keys)
	for _, key := range keys {
		if read, ok := reads[key]; ok {
			results = append(results, map[string]any{"values": textsOf(read.Values),
				"context": hex.EncodeToString(read.Seen), "snapshot": read.Facts.Snapshot})
		} else {
			results = append(results, map[string]any{"error": codeOf(err.(*henge.BatchError).Failed[key])})
		}
	}
	return results
}

func rangeItems(ctx context.Context, client *henge.Client, parts []string) (any, error) {
	page, err := client.RangePage(ctx, henge.RangeQuery{Prefix: parts[0], KeysOnly: parts[1] == "1"})
	items := []any{}
	for _, item := range page.Items {
		values := textsOf(item.Values)
		if item.ValueOmitted() {
			values = nil
		}
		items = append(items, map[string]any{"key": item.Key, "values": values, "context": hex.EncodeToString(item.Seen)})
	}
	return map[string]any{"items": items, "snapshot": page.Facts.Snapshot, "partial": page.Facts.Partial}, err
}

func loopOverRange(ctx context.Context, client *henge.Client, name string, parts []string) (lasting, error) {
	loop := client.CountRange
	if name == "delete-range" {
		loop = client.DeleteRange
	}
	deadline, _ := ctx.Deadline() // The line's timeout is that of each step.
	cursor := must(hex.DecodeString(parts[3]))
	bounds := henge.RangeBounds{Prefix: parts[0], Start: parts[1], End: parts[2], Cursor: cursor}
	sum, err := loop(context.WithoutCancel(ctx), bounds, henge.Timeout(time.Until(deadline)))
	return lasting{"count": sum.Count, "cursor": hex.EncodeToString(sum.Cursor)}, err
}
