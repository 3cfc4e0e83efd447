package henge_test

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"iter"
	"log"
	"maps"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"henge"
)

func joined(values [][]byte) ([]byte, error) {
	return bytes.Join(slices.SortedFunc(slices.Values(values), bytes.Compare), []byte("+")), nil
}

func TestSiblingsAreShownOrResolved(t *testing.T) {
	client, key := begin(t, henge.Quorum(3))
	ctx := t.Context()
	equal(t, must(must(client.Get(ctx, key)).Value()), nil)
	first := must(client.PutOver(ctx, key, []byte("a"), nil))
	equal(t, must(client.PutOver(ctx, key, []byte("b"), nil)).Siblings, 2)
	fails(t, errorOf(must(client.Get(ctx, key)).Value()), "Resolver", henge.ErrConflict)
	equal(t, held(t, client, key, henge.Resolver(joined)), "a+b")
	broken := errors.New("no merge")
	equal(t, errorOf(client.Get(ctx, key, henge.Resolver(func([][]byte) ([]byte, error) { return nil, broken }))), broken)
	must(client.DeleteSeen(ctx, key, first.Seen))
	equal(t, held(t, client, key), "b")
	must(client.PutOver(ctx, key, []byte("c"), nil))
	must(client.Update(ctx, key, func(now henge.Read) ([]byte, error) { return append(now.Values[0], '!'), nil },
		henge.Resolver(joined)))
	equal(t, held(t, client, key), "b+c!")
}

func TestQuorumsHoldForAClientOrACall(t *testing.T) {
	client, key := begin(t, henge.Quorum(3))
	equal(t, must(client.Put(t.Context(), key, nil)).Facts.Needed, 3)
	equal(t, must(client.Get(t.Context(), key, henge.Quorum(1))).Facts.Needed, 1)
	equal(t, must(client.With(henge.Quorum(0), henge.Strict(true)).Get(t.Context(), key)).Facts.Needed, 2)
	equal(t, must(client.Get(t.Context(), key)).Facts.Needed, 3)
}

func TestValuesExpire(t *testing.T) {
	client, key := begin(t)
	ctx := t.Context()
	hoursLeft := func() int {
		left, expires := must(client.Get(ctx, key)).TTL()
		equal(t, expires, left > 0)
		return int(left.Round(time.Hour).Hours())
	}
	same := func(now henge.Read) ([]byte, error) { return now.Value() }
	fails(t, errorOf(client.Touch(ctx, key, henge.TTL(time.Hour))), "", henge.ErrNotFound)
	must(client.Put(ctx, key, []byte("a"), henge.TTL(time.Hour)))
	must(client.Update(ctx, key, same))
	equal(t, hoursLeft(), 1)
	must(client.Update(ctx, key, same, henge.TTL(2*time.Hour)))
	equal(t, hoursLeft(), 2)
	must(client.Touch(ctx, key, henge.TTL(3*time.Hour)))
	equal(t, hoursLeft(), 3)
	must(client.Persist(ctx, key))
	equal(t, hoursLeft(), 0)
	must(client.Put(ctx, key, []byte("b"), henge.TTL(time.Nanosecond)))
	until(t, "the expiry", func() bool { return !must(client.Get(ctx, key)).Exists() })
}

func TestConcurrentUpdatesCountOnce(t *testing.T) {
	client, key := begin(t, henge.Strict(true))
	for _, bucket := range []string{"default", "linearizable"} {
		view := client.With(henge.Bucket(bucket))
		var writers sync.WaitGroup
		for range 20 {
			writers.Go(func() {
				must(view.Update(t.Context(), key, func(now henge.Read) ([]byte, error) {
					return []byte(text(now.State) + "x"), nil
				}))
			})
		}
		writers.Wait()
		equal(t, held(t, view, key), strings.Repeat("x", 20))
	}
}

func TestAnUpdateKeepsDeletesOrFails(t *testing.T) {
	client, key := begin(t)
	update := func(end error) (henge.Receipt, error) {
		return client.Update(t.Context(), key, func(henge.Read) ([]byte, error) { return []byte("new"), end })
	}
	must(client.Put(t.Context(), key, []byte("old")))
	equal(t, must(update(henge.KeepKey)).Attempts, 0)
	equal(t, errorOf(update(errors.ErrUnsupported)), errors.ErrUnsupported)
	equal(t, held(t, client, key), "old")
	must(update(henge.DeleteKey))
	equal(t, must(client.Get(t.Context(), key)).Exists(), false)
}

func TestCompareAndSet(t *testing.T) {
	client, key := begin(t, linearizable)
	ctx := t.Context()
	first := must(client.PutIf(ctx, key, []byte("1"), henge.HasVersion(0)))
	second := must(client.PutIf(ctx, key, []byte("2"), henge.HasVersion(first.Version)))
	for _, stale := range []henge.Condition{henge.Absent(), henge.HasVersion(first.Version), henge.HasValue([]byte("1"))} {
		err := errorOf(client.PutIf(ctx, key, []byte("3"), stale))
		fails(t, err, "", henge.ErrConditionFailed, henge.ErrNotApplied)
		equal(t, string(err.(*henge.Error).Value), "2")
		equal(t, err.(*henge.Error).Version, second.Version)
	}
	fails(t, errorOf(client.DeleteIf(ctx, key, henge.Unchanged(first.Seen))), "", henge.ErrConditionFailed)
	equal(t, must(client.Increment(ctx, key, -5)), -3)
	must(client.DeleteIf(ctx, key, henge.HasValue([]byte("-3"))))
	equal(t, must(client.Get(ctx, key)).Exists(), false)
}

func numbered(prefix string, count int) (map[string][]byte, []string) {
	values := map[string][]byte{}
	for i := range count {
		values[fmt.Sprintf("%s%04d", prefix, i)] = []byte(strconv.Itoa(i))
	}
	return values, slices.Sorted(maps.Keys(values))
}

func keysOf(items iter.Seq2[henge.Item, error]) (keys []string) {
	for item, err := range items {
		keys = append(keys, must(item, err).Key)
	}
	return keys
}

func TestBatches(t *testing.T) {
	client, prefix := begin(t)
	values, keys := numbered(prefix, 600)
	equal(t, len(must(client.PutMany(t.Context(), values))), len(keys))
	equal(t, len(must(client.DeleteMany(t.Context(), []string{keys[0], keys[0]}))), 1)
	values[keys[0]] = nil
	reads := must(client.GetMany(t.Context(), keys))
	equal(t, len(reads), len(keys))
	for key, read := range reads {
		equal(t, must(read.Value()), values[key])
	}
	reads, err := client.GetMany(t.Context(), append(keys, ""))
	fails(t, err, "0 bytes", henge.ErrInvalidArgument)
	equal(t, errors.Is(err, henge.ErrNotApplied), false)
	equal(t, len(reads)+len(err.(*henge.BatchError).Failed), len(keys)+1)
}

func TestTheLargestValuesShareAStream(t *testing.T) {
	client, prefix := begin(t)
	values, keys := numbered("{"+prefix+"}", 10)
	for i, key := range keys {
		values[key] = bytes.Repeat([]byte{byte(i)}, 1<<20)
	}
	must(client.PutMany(t.Context(), values))
	reads := must(client.GetMany(t.Context(), keys))
	for _, key := range keys {
		equal(t, bytes.Equal(must(reads[key].Value()), values[key]), true)
	}
	var last henge.Item
	for item, err := range client.Scan(t.Context(), henge.ScanQuery{Prefix: "{" + prefix + "}"}) {
		last = must(item, err)
	}
	rest := keysOf(client.Scan(t.Context(), henge.ScanQuery{Prefix: "{" + prefix + "}", Cursor: last.Cursor}))
	equal(t, len(rest) < len(keys) && slices.Contains(rest, last.Key), true)
}

func TestScansHaveEachKeyOnce(t *testing.T) {
	client, prefix := begin(t)
	values, keys := numbered(prefix, 50)
	must(client.PutMany(t.Context(), values))
	var found []string
	for part := range 2 {
		found = append(found, keysOf(client.Scan(t.Context(), henge.ScanQuery{Prefix: prefix, Part: part, Parts: 2}))...)
	}
	slices.Sort(found)
	equal(t, found, keys)
	must(client.Execute(t.Context(), []string{"SADD", "{" + prefix + "}", "a"}, typed))
	var types []string
	for item, err := range client.Scan(t.Context(), henge.ScanQuery{Prefix: "{" + prefix + "}"}, typed) {
		types = append(types, must(item, err).Type)
	}
	equal(t, types, []string{"set"})
}

func TestAScanTellsOfAStringThatIsTooLong(t *testing.T) {
	client, key := begin(t, typed)
	must(client.Execute(t.Context(), []string{"SETRANGE", key, "4194304", "x"}))
	var items []henge.Item
	for item, err := range client.Scan(t.Context(), henge.ScanQuery{Prefix: key}) {
		items = append(items, must(item, err))
	}
	equal(t, len(items) == 1 && items[0].Exists() && items[0].ValueOmitted(), true)
	fails(t, errorOf(items[0].Value()), "GETRANGE", henge.ErrValueOmitted)
}

func TestRangesAreSortedOverSeveralPages(t *testing.T) {
	client, tag := begin(t)
	prefix := "{" + tag + "}:"
	values, keys := numbered(prefix, 1100)
	must(client.PutMany(t.Context(), values))
	equal(t, keysOf(client.Range(t.Context(), henge.RangeQuery{Prefix: prefix})), keys)
	equal(t, keysOf(client.Range(t.Context(), henge.RangeQuery{Prefix: prefix, Limit: 1050})), keys[:1050])
	query := henge.RangeQuery{Prefix: prefix, Start: keys[3], End: keys[6], Reverse: true}
	equal(t, keysOf(client.Range(t.Context(), query)), []string{keys[5], keys[4], keys[3]})
	for item, err := range client.Range(t.Context(), query) {
		equal(t, text(must(item, err).State), "5")
		equal(t, item.Facts.GetNeeded() > 0 && !item.Facts.GetPartial(), true)
		break
	}
}

func TestRedisCommands(t *testing.T) {
	client, key := begin(t, typed)
	equal(t, must(client.Execute(t.Context(), []string{"RPUSH", key, "a", "b"})), any(int64(2)))
	equal(t, must(client.Execute(t.Context(), []string{"LRANGE", key, "0", "-1"})), any([]any{"a", "b"}))
	equal(t, must(client.Execute(t.Context(), []string{"LINDEX", key, "5"})), nil)
	fails(t, errorOf(client.Execute(t.Context(), []string{"INCR", key})).(henge.CommandError), "WRONGTYPE")
}

func TestBadArgumentsAreExplained(t *testing.T) {
	client, key := begin(t)
	ctx, address := t.Context(), endpoints(t)[0]
	for words, err := range map[string]error{
		"0 bytes":        errorOf(client.Get(ctx, "")),
		"1048577 bytes":  errorOf(client.Put(ctx, key, make([]byte, 1<<20+1))),
		"name a bucket":  errorOf(client.Get(ctx, key, henge.Bucket("\xff"))),
		"quorum is -1":   errorOf(client.Get(ctx, key, henge.Quorum(-1))),
		"negative":       errorOf(client.Put(ctx, key, nil, henge.TTL(-1))),
		"5 other sites":  errorOf(client.Put(ctx, key, nil, henge.Sites(5))),
		"Sites(0)":       errorOf(client.Increment(ctx, key, 1, henge.Sites(1))),
		"covers no":      errorOf(client.DeleteSeen(ctx, key, nil)),
		"read the key":   errorOf(client.PutIf(ctx, key, nil, henge.Condition{})),
		"context":        errorOf(client.PutOver(ctx, key, nil, henge.Seen("nonsense"))),
		"0 words":        errorOf(client.Execute(ctx, nil)),
		"TTL of the":     errorOf(client.Lock(ctx, key, 0)),
		"part 2 of 2":    firstError(client.Scan(ctx, henge.ScanQuery{Part: 2, Parts: 2})),
		"limit is -1":    firstError(client.Range(ctx, henge.RangeQuery{Limit: -1})),
		"hash tag":       firstError(client.Range(ctx, henge.RangeQuery{Prefix: "plain"})),
		"give 1 to 4096": firstError(client.Watch(ctx, "")),
		"host:port":      errorOf(henge.Connect(ctx, "")),
		"no token":       errorOf(henge.Connect(ctx, address, henge.Token("two words"))),
		"no such file":   errorOf(henge.Connect(ctx, address, henge.TokenFile(t.TempDir()+"/none"))),
		"PEM":            errorOf(henge.Connect(ctx, address, henge.TLSFiles("go.mod", "", ""))),
		"PEM texts":      errorOf(henge.New(address, henge.TLSPEM([]byte("none"), nil, nil))),
		"no function":    errorOf(client.Update(ctx, key, nil)),
		"bucket's TTL":   client.CreateBucket(ctx, "b", henge.BucketConfig{TTL: -1}),
		"not UTF-8":      client.CreateBucket(ctx, "b", henge.BucketConfig{Kind: "\xff"}),
		"an election":    func() error { _, _, err := client.Leader(ctx, key); return err }(),
		"above 0":        errorOf(henge.Connect(ctx, address, henge.FailoverTimeout(0))),
	} {
		fails(t, err, words, henge.ErrInvalidArgument, henge.ErrNotApplied)
	}
	fails(t, firstError(client.Watch(ctx, key, henge.Bucket("none"))), "none", henge.ErrNotFound)
	fails(t, firstError(client.Scan(ctx, henge.ScanQuery{}, henge.Bucket("none"))), "none", henge.ErrNotFound)
	fails(t, errorOf(client.Lock(ctx, key, time.Minute)), "linearizable", henge.ErrNotApplied)
	fails(t, errorOf(client.Lock(ctx, key, time.Nanosecond, linearizable)), "", henge.ErrInvalidArgument)
	fails(t, errorOf(henge.Connect(ctx, address, henge.ClusterID("other"))), "belongs to cluster")
	fails(t, errorOf(henge.Connect(ctx, address, henge.TLS(nil), henge.ConnectTimeout(time.Second))),
		"does the node use TLS")
}

func TestACertificateOfAnotherAuthorityIsRefused(t *testing.T) {
	t.Parallel()
	server := httptest.NewUnstartedServer(nil)
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.EnableHTTP2 = true
	server.StartTLS()
	defer server.Close()
	_, err := henge.Connect(t.Context(), server.Listener.Addr().String(),
		henge.TLS(&tls.Config{RootCAs: x509.NewCertPool()}), henge.ConnectTimeout(2*time.Second))
	fails(t, err, "check the authority: certificate signed by unknown authority", henge.ErrUnavailable)
}

func TestAnInterruptedWriteTellsWhetherItHasLeft(t *testing.T) {
	direct, key := begin(t)
	for _, end := range []error{context.Canceled, henge.ErrClosed} {
		client, relay := relayed(t)
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		relay.answers.Lock()
		defer relay.answers.Unlock()
		result, value := make(chan error), []byte(end.Error())
		go func() { result <- errorOf(client.PutOver(ctx, key, value, nil)) }()
		until(t, "the write", func() bool { return strings.Contains(held(t, direct, key), string(value)) })
		if end == henge.ErrClosed {
			expired, stop := context.WithTimeout(ctx, 0)
			defer stop()
			equal(t, client.Shutdown(expired), context.DeadlineExceeded)
		} else {
			cancel()
		}
		err := <-result
		fails(t, err, "may have been applied", end, henge.ErrOutcomeUnknown)
		equal(t, errors.Is(err, henge.ErrNotApplied), false)
		fails(t, errorOf(client.Put(ctx, key, nil)), "", end, henge.ErrNotApplied)
		fails(t, firstError(client.Scan(ctx, henge.ScanQuery{})), "", end)
	}
}

func TestTheEarlierOfDeadlineAndTimeoutEndsACall(t *testing.T) {
	_, key := begin(t)
	client, relay := relayed(t)
	relay.answers.Lock()
	defer relay.answers.Unlock()
	for _, times := range [][2]time.Duration{{100 * time.Millisecond, time.Hour}, {time.Hour, 100 * time.Millisecond}} {
		ctx, cancel := context.WithTimeout(t.Context(), times[0])
		defer cancel()
		fails(t, errorOf(client.Get(ctx, key, henge.Timeout(times[1]))), "time",
			context.DeadlineExceeded, henge.ErrUnavailable)
	}
}

func TestCallsGoToTheFirstOwnerOfEachKey(t *testing.T) {
	client, key := begin(t, henge.FailoverTimeout(patience))
	for _, bucket := range []string{"default", "typed"} {
		coordinators := map[string]uint32{}
		view := client.With(henge.Bucket(bucket))
		for i := range 30 {
			key := key + strconv.Itoa(i)
			owner := view.Owners(key)[0]
			if coordinators[owner] == 0 {
				alone := connectTo(t, []string{owner}, henge.EndpointsOnly())
				coordinators[owner] = must(alone.Get(t.Context(), key)).Facts.Coordinator
			}
			until(t, "an answer of "+owner, func() bool {
				return must(view.Get(t.Context(), key)).Facts.Coordinator == coordinators[owner]
			})
		}
	}
}

func TestCallsAvoidASlowEndpointUntilItIsQuickAgain(t *testing.T) {
	_, key := begin(t)
	slow := newRelay(t, endpoints(t)[0])
	slowID := must(connectTo(t, endpoints(t)[:1], henge.EndpointsOnly()).Get(t.Context(), key)).Facts.Coordinator
	client := connectTo(t, []string{slow.address, newRelay(t, endpoints(t)[1]).address},
		henge.EndpointsOnly(), henge.FailoverTimeout(patience))
	share := func() (calls int) {
		for range 40 {
			if must(client.Get(t.Context(), key)).Facts.Coordinator == slowID {
				calls++
			}
		}
		return calls
	}
	slow.delay.Store(int64(100 * time.Millisecond))
	until(t, "the turn away from it", func() bool { return share() <= 2 })
	slow.delay.Store(0)
	until(t, "the return to it", func() bool { return share() >= 10 })
}

func TestAnOldContextSparesANewerValueOfATypedBucket(t *testing.T) {
	client, key := begin(t, henge.Bucket("typed"))
	must(client.Put(t.Context(), key, []byte("old")))
	seen := must(client.Get(t.Context(), key)).Seen
	must(client.PutOver(t.Context(), key, []byte("newer"), seen))
	fails(t, errorOf(client.PutOver(t.Context(), key, []byte("late"), seen)), "", henge.ErrConditionFailed)
	fails(t, errorOf(client.DeleteSeen(t.Context(), key, seen)), "", henge.ErrConditionFailed)
	equal(t, held(t, client, key), "newer")
}
