package main

import (
	"bytes"
	"context"
	"encoding/hex"
	"iter"
	"slices"
	"strconv"
	"strings"
	"time"

	"henge"
)

// call makes one call, and returns its result or its receipt.
func (c *caller) call(ctx context.Context, client *henge.Client, name, key string) (any, error) {
	parts := strings.Split(key, "=")
	padded := append(slices.Clone(parts), "", "")
	switch name {
	case "get":
		read, err := client.Get(ctx, key)
		return textsOf(read.Values), err
	case "put", "blind-put", "delete", "put-if-absent", "put-twice", "put-if-unchanged", "append", "append-to-1":
		return writeOfTable(ctx, client, name, key)
	case "increment":
		_, err := client.Increment(ctx, key, 1)
		return nil, err
	case "write", "write-over", "write-if", "write-absent", "delete-over", "touch", "persist", "add":
		return write(ctx, client, name, padded)
	case "put-many", "get-many", "delete-many":
		deadline, _ := ctx.Deadline() // The line's timeout is that of each request.
		return batch(context.WithoutCancel(ctx), client.With(henge.Timeout(time.Until(deadline))), name, parts)
	case "transact":
		return transact(ctx, client, parts)
	case "read-many":
		return readMany(ctx, client, parts), nil
	case "range-items":
		return rangeItems(ctx, client, parts)
	case "count-range", "delete-range":
		return loopOverRange(ctx, client, name, parts)
	case "range":
		return keysOf(client.Range(ctx, henge.RangeQuery{Prefix: key}))
	case "scan":
		return keysOf(client.Scan(ctx, henge.ScanQuery{Prefix: key}))
	case "range-page", "scan-page":
		return page(ctx, client, name, padded)
	case "command":
		return command(ctx, client, parts)
	case "lock", "campaign", "held", "unlock", "leader":
		return c.coordinate(ctx, client, name, padded)
	case "watch":
		return c.watch(ctx, client, parts[0], millisecondsOf(padded[1]))
	case "watched":
		return c.watches[key].report(), nil
	case "put-json", "add-json", "get-json":
		return typed(ctx, client, name, padded)
	}
	_, err := client.Execute(ctx, []string{name, key})
	return nil, err
}

// writeOfTable makes the writes of behaviours.toml.
func writeOfTable(ctx context.Context, client *henge.Client, name, key string) (henge.Receipt, error) {
	two := []byte("2")
	switch name {
	case "put":
		return client.Put(ctx, key, two)
	case "blind-put":
		return client.PutOver(ctx, key, two, nil)
	case "delete":
		return client.Delete(ctx, key)
	case "put-if-absent":
		return client.PutIf(ctx, key, two, henge.Absent())
	case "put-twice":
		first, err := client.PutOver(ctx, key, two, nil)
		if err != nil {
			return first, err
		}
		return client.PutOver(ctx, key, []byte("3"), first.Seen)
	case "put-if-unchanged":
		read, err := client.Get(ctx, key)
		if err != nil {
			return henge.Receipt{}, err
		}
		return client.PutIf(ctx, key, two, henge.Unchanged(read.Seen))
	case "append":
		return client.Update(ctx, key, func(now henge.Read) ([]byte, error) {
			value, err := now.Value()
			return append(value, '+'), err
		})
	}
	return client.Update(ctx, key, func(now henge.Read) ([]byte, error) {
		if string(now.Values[0]) != "1" {
			return nil, henge.KeepKey
		}
		return []byte("1+"), nil
	})
}

func write(ctx context.Context, client *henge.Client, name string, parts []string) (henge.Receipt, error) {
	key, value, seen := parts[0], []byte(parts[1]), must(hex.DecodeString(parts[2]))
	switch name {
	case "write":
		return client.Put(ctx, key, value)
	case "write-over":
		return client.PutOver(ctx, key, value, seen)
	case "write-if":
		return client.PutIf(ctx, key, value, henge.Unchanged(seen))
	case "write-absent":
		return client.PutIf(ctx, key, value, henge.Absent())
	case "delete-over":
		return client.DeleteSeen(ctx, key, seen)
	case "touch":
		return client.Touch(ctx, key, henge.TTL(time.Hour))
	case "persist":
		return client.Persist(ctx, key)
	}
	return client.Update(ctx, key, func(now henge.Read) ([]byte, error) {
		return union(append(now.Values, value))
	}, henge.Resolver(union))
}

func union(lists [][]byte) ([]byte, error) {
	items := strings.Split(string(bytes.Join(lists, []byte(","))), ",")
	slices.Sort(items)
	return []byte(strings.Join(slices.Compact(items), ",")), nil
}

func batch(ctx context.Context, client *henge.Client, name string, keys []string) (any, error) {
	switch name {
	case "put-many":
		values := map[string][]byte{}
		for _, key := range keys {
			values[key] = []byte("2")
		}
		_, err := client.PutMany(ctx, values)
		return nil, err
	case "delete-many":
		_, err := client.DeleteMany(ctx, keys)
		return nil, err
	}
	reads, err := client.GetMany(ctx, keys)
	var values [][]string
	for _, key := range keys {
		values = append(values, textsOf(reads[key].Values))
	}
	return values, err
}

func keysOf(items iter.Seq2[henge.Item, error]) ([]string, error) {
	keys := []string{}
	for item, err := range items {
		if err != nil {
			return nil, err
		}
		keys = append(keys, item.Key)
	}
	return keys, nil
}

func page(ctx context.Context, client *henge.Client, name string, parts []string) (_ any, err error) {
	prefix, cursor := parts[0], must(hex.DecodeString(parts[1]))
	var page henge.Page
	if name == "scan-page" {
		page, err = client.ScanPage(ctx, henge.ScanQuery{Prefix: prefix, Cursor: cursor})
	} else {
		page, err = client.RangePage(ctx, henge.RangeQuery{Prefix: prefix, Cursor: cursor, Limit: numberOf(parts[2])})
	}
	keys := []string{}
	for _, item := range page.Items {
		keys = append(keys, item.Key)
	}
	return map[string]any{"keys": keys, "cursor": hex.EncodeToString(page.Cursor), "done": page.Done}, err
}

// expanded turns the word *N into N letters.
func expanded(word string) string {
	if letters, ok := strings.CutPrefix(word, "*"); ok && letters != "" {
		return strings.Repeat("x", numberOf(letters))
	}
	return word
}

func command(ctx context.Context, client *henge.Client, words []string) (int, error) {
	for i, word := range words {
		words[i] = expanded(word)
	}
	reply, err := client.Execute(ctx, words)
	return bytesIn(reply), err
}

func bytesIn(reply any) (count int) {
	switch reply := reply.(type) {
	case string:
		return len(reply)
	case []any:
		for _, element := range reply {
			count += bytesIn(element)
		}
	}
	return count
}

func (c *caller) coordinate(ctx context.Context, client *henge.Client, name string, parts []string) (any, error) {
	key := parts[0]
	kept, _ := c.locks.Load(key)
	lock, _ := kept.(*henge.Lock)
	switch name {
	case "held":
		return lock.Held(), nil
	case "unlock":
		return nil, lock.Unlock(ctx)
	case "leader":
		leader, exists, err := client.Leader(ctx, key)
		if !exists {
			return nil, err
		}
		return string(leader.Value), nil
	}
	// Only Campaign gives a lock a value.
	lock, err := client.Campaign(ctx, key, []byte(parts[2]), millisecondsOf(parts[1]))
	if err == nil {
		c.locks.Store(key, lock)
	}
	return nil, err
}

type cart struct {
	Items []int `json:"items"`
}

func unionOfCarts(carts []cart) (all cart, err error) {
	for _, one := range carts {
		all.Items = append(all.Items, one.Items...)
	}
	slices.Sort(all.Items)
	return cart{slices.Compact(all.Items)}, nil
}

func typed(ctx context.Context, client *henge.Client, name string, parts []string) (any, error) {
	carts, key := henge.Typed(client, henge.JSON[cart]()).WithResolver(unionOfCarts), parts[0]
	switch name {
	case "put-json":
		return carts.Put(ctx, key, cart{[]int{numberOf(parts[1])}})
	case "add-json":
		return carts.Update(ctx, key, func(now cart, _ bool) (cart, error) {
			return unionOfCarts([]cart{now, {[]int{numberOf(parts[1])}}})
		})
	}
	value, read, err := carts.Get(ctx, key)
	if !read.Exists() {
		return nil, err
	}
	return value, err
}

func textsOf(values [][]byte) []string {
	texts := []string{}
	for _, value := range values {
		texts = append(texts, string(value))
	}
	return texts
}

func numberOf(text string) int { return must(strconv.Atoi(text)) }

func millisecondsOf(text string) time.Duration {
	return time.Duration(numberOf(text)) * time.Millisecond
}
