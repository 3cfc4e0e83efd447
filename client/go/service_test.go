package henge_test

import (
	"context"
	"errors"
	"iter"
	"math/rand/v2"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"henge"
)

func TestNoResultHasNilFacts(t *testing.T) {
	client, tag := begin(t)
	ctx, key := t.Context(), "{"+tag+"}"
	must(client.Put(ctx, key, nil))
	for bucket, isThere := range map[string]bool{"default": true, "none": false} {
		view := client.With(henge.Bucket(bucket))
		read, _ := view.Get(ctx, key)
		kept, _ := view.Update(ctx, key, func(henge.Read) ([]byte, error) { return nil, henge.KeepKey })
		touched, _ := view.Persist(ctx, key)
		sorted, _ := view.RangePage(ctx, henge.RangeQuery{Prefix: key})
		scanned, _ := view.ScanPage(ctx, henge.ScanQuery{Prefix: key})
		served, unserved := []*henge.Facts{read.Facts, kept.Facts, touched.Facts, sorted.Facts}, []*henge.Facts{scanned.Facts}
		for item := range view.Range(ctx, henge.RangeQuery{Prefix: key}) {
			served = append(served, item.Facts)
		}
		for item := range view.Scan(ctx, henge.ScanQuery{Prefix: key}) {
			unserved = append(unserved, item.Facts)
		}
		equal(t, len(served)+len(unserved), 7)
		for _, facts := range served {
			equal(t, facts.Needed > 0, isThere)
		}
		for _, facts := range unserved {
			equal(t, facts.Needed, 0)
		}
	}
}

func TestTheNilResultsOfFailedCallsCanBeUsed(t *testing.T) {
	client, key := begin(t, nil, henge.Option(nil))
	lock, err := client.Lock(t.Context(), key, 0, nil)
	fails(t, err, "TTL")
	for _, lock := range []*henge.Lock{lock, {}} {
		equal(t, lock.Held(), false)
		equal(t, lock.Token(), 0)
		equal(t, lock.Context().Err(), context.Canceled)
		equal(t, lock.Unlock(t.Context()), nil)
	}
	none, err := henge.Connect(t.Context(), "")
	fails(t, err, "host:port")
	equal(t, none.Close(), nil)
}

type decimal struct{}

func (decimal) Encode(number int) ([]byte, error) { return []byte(strconv.Itoa(number)), nil }
func (decimal) Decode(data []byte) (int, error)   { return strconv.Atoi(string(data)) }

func TestTypedValuesWithTheProgramsCodec(t *testing.T) {
	client, key := begin(t, henge.Quorum(3))
	ctx, numbers := t.Context(), henge.Typed(client, decimal{})
	must(numbers.Update(ctx, key, func(now int, exists bool) (int, error) {
		equal(t, exists, false)
		return now + 2, nil
	}))
	must(client.PutOver(ctx, key, []byte("3"), nil))
	_, read, err := numbers.Get(ctx, key)
	fails(t, err, "Resolver", henge.ErrConflict)
	equal(t, len(read.Values), 2)
	summed := numbers.WithResolver(func(values []int) (int, error) { return values[0] + values[1], nil })
	must(summed.Update(ctx, key, func(now int, _ bool) (int, error) { return 10 * now, nil }))
	equal(t, held(t, client, key), "50")
	must(numbers.Update(ctx, key, func(int, bool) (int, error) { return 0, henge.DeleteKey }))
	equal(t, held(t, client, key), "")

	must(client.Put(ctx, key, []byte("five")))
	_, _, err = numbers.Get(ctx, key)
	fails(t, err, "can't read", strconv.ErrSyntax, henge.ErrInvalidArgument, henge.ErrNotApplied)
	fails(t, errorOf(henge.Typed(client, henge.JSON[any]()).Put(ctx, key, t.Fail)), "can't write", henge.ErrNotApplied)
	equal(t, held(t, client, key), "five")
}

func TestTheHookHasTheCallersContextAndOutlastsAPanic(t *testing.T) {
	type name struct{}
	var seen []any
	var last error
	client, key := begin(t, henge.Hook(func(ctx context.Context, call henge.Call) func(error) {
		seen = append(seen, ctx.Value(name{}), call)
		return func(err error) { last = err }
	}))
	func() {
		defer func() { equal(t, recover(), any("mine")) }()
		client.Update(context.WithValue(t.Context(), name{}, "ada"), key, func(henge.Read) ([]byte, error) { panic("mine") })
	}()
	equal(t, seen, []any{"ada", henge.Call{Operation: "update", Bucket: "default"}})
	fails(t, last, "panicked")
	must(client.Get(t.Context(), key, henge.Hook(func(context.Context, henge.Call) func(error) { return nil })))
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	equal(t, client.Shutdown(ctx), nil)
}

func TestShutdownLetsABatchAndAnUnlockEnd(t *testing.T) {
	direct, prefix := begin(t)
	entered, goesOn := make(chan bool), make(chan bool)
	client := connectTo(t, endpoints(t))
	lock := must(client.Lock(t.Context(), prefix, time.Minute, linearizable))
	values, keys := numbered(prefix, 300)
	written, closed := make(chan error), make(chan error)
	pause := henge.Hook(func(context.Context, henge.Call) func(error) {
		entered <- true
		<-goesOn
		return nil
	})
	go func() { written <- errorOf(client.PutMany(t.Context(), values, pause)) }()
	<-entered
	go func() { closed <- client.Shutdown(t.Context()) }()
	until(t, "the close", func() bool { return errors.Is(errorOf(client.Get(t.Context(), prefix)), henge.ErrClosed) })
	equal(t, lock.Held(), true)
	equal(t, lock.Unlock(t.Context()), nil)
	equal(t, must(direct.Get(t.Context(), prefix, linearizable)).Exists(), false)
	goesOn <- true
	equal(t, <-written, nil)
	equal(t, <-closed, nil)
	err := errorOf(client.GetMany(t.Context(), keys))
	fails(t, err, "closed", henge.ErrClosed)
	equal(t, len(err.(*henge.BatchError).Failed), len(keys))
}

func TestAFirstCallWaitsForTheRing(t *testing.T) {
	direct, key := begin(t, typed)
	must(direct.Put(t.Context(), key, []byte("1")))
	relay := newRelay(t, endpoints(t)[0])
	relay.cut()
	client := must(henge.New(relay.address, henge.EndpointsOnly(), quiet, typed, henge.Timeout(patience)))
	defer client.Close()
	equal(t, client.Owners(key), nil)
	fails(t, errorOf(client.Put(t.Context(), key, nil, henge.Timeout(100*time.Millisecond))),
		relay.address, henge.ErrUnavailable)
	relay.isBroken.Store(false)
	must(client.Update(t.Context(), key, func(now henge.Read) ([]byte, error) { return append(now.Values[0], '2'), nil }))
	equal(t, held(t, direct, key), "12")
}

func TestANewBucketHasItsSettings(t *testing.T) {
	client, key := begin(t)
	name := "go" + strconv.Itoa(rand.Int())
	config := henge.BucketConfig{Conflict: "lww", WriteQuorum: 3, TTL: time.Hour}
	equal(t, client.CreateBucket(t.Context(), name, config), nil)
	fails(t, client.CreateBucket(t.Context(), name, config), name, henge.ErrBucketExists, henge.ErrNotApplied)
	view := client.With(henge.Bucket(name))
	must(view.PutOver(t.Context(), key, []byte("a"), nil))
	receipt := must(view.PutOver(t.Context(), key, []byte("b"), nil))
	left, _ := must(view.Get(t.Context(), key)).TTL()
	equal(t, []int{receipt.Siblings, int(receipt.Facts.Needed), int(left.Round(time.Hour).Hours())}, []int{1, 3, 1})
}

func TestTheSignOfTheFirstStateComesOnce(t *testing.T) {
	direct, key := begin(t, henge.Quorum(3))
	client, relay := relayed(t)
	must(direct.Put(t.Context(), key, []byte("1")))
	var seen []string
	change := func(value string) { must(direct.Put(t.Context(), key, []byte(value))) }
	synced := henge.OnSynced(func() {
		seen = append(seen, "synced")
		relay.cut()
		change("2")
		relay.isBroken.Store(false)
	})
	for state, err := range client.Watch(t.Context(), key, synced) {
		if seen = append(seen, text(must(state, err))); text(state) == "2" {
			change("3")
		} else if text(state) == "3" {
			break
		}
	}
	equal(t, seen, []string{"1", "synced", "2", "3"})
}

func TestAWatchThatNobodyReadsHoldsUpNoOther(t *testing.T) {
	_, key := begin(t)
	client, _ := relayed(t, linearizable)
	idle, stopIdle := iter.Pull2(client.Watch(t.Context(), key))
	defer stopIdle()
	busy, stopBusy := iter.Pull2(client.Watch(t.Context(), key))
	defer stopBusy()
	expect := func(next func() (henge.State, error, bool), want int) {
		state, err, _ := next()
		equal(t, text(must(state, err)), strconv.Itoa(want))
	}
	for i := range 10 {
		must(client.Put(t.Context(), key, []byte(strconv.Itoa(i))))
		if expect(busy, i); i == 0 {
			expect(idle, 0)
		}
	}
	expect(idle, 9)
}

func TestCallsThatAreShorterThanTheFailoverTimeoutLeaveASilentConnection(t *testing.T) {
	_, tag := begin(t)
	brief := henge.Timeout(200 * time.Millisecond)
	for _, call := range []func(*henge.Client) error{
		func(client *henge.Client) error { return errorOf(client.Get(t.Context(), tag, brief)) },
		func(client *henge.Client) error {
			return errorOf(client.RangePage(t.Context(), henge.RangeQuery{Prefix: "{" + tag + "}"}, brief))
		},
	} {
		client, relay := relayed(t)
		relay.mute()
		fails(t, call(client), "no answer", henge.ErrUnavailable)
		until(t, "an answer", func() bool { return call(client) == nil })
	}
}

func TestALargeReplyOnASlowNetworkIsNoSilence(t *testing.T) {
	const size = 6 << 20
	direct, key := begin(t, typed)
	must(direct.Execute(t.Context(), []string{"SET", key, strings.Repeat("x", size)}))
	client, relay := relayed(t, typed, henge.FailoverTimeout(time.Second))
	relay.delay.Store(int64(25 * time.Millisecond))
	// This command writes, so it would not be repeated on another connection.
	equal(t, len(must(client.Execute(t.Context(), []string{"GETDEL", key})).(string)), size)
}

func TestALogHandlerMayCloseTheClient(t *testing.T) {
	_, name := begin(t)
	var client atomic.Pointer[henge.Client]
	closed := make(chan error, 1)
	made, relay := relayed(t, linearizable, logTo(func(line string) {
		if strings.Contains(line, "a lock is lost") {
			closed <- client.Load().Close()
		}
	}))
	client.Store(made)
	lock := must(made.Lock(t.Context(), name, 2*time.Second))
	relay.cut()
	equal(t, receive(t, closed), nil)
	equal(t, errors.Is(context.Cause(lock.Context()), henge.ErrClosed), false)
}

func TestALogHandlerThatBlocksOrPanicsHoldsUpNothing(t *testing.T) {
	_, key := begin(t)
	for _, mishap := range []func(){func() { <-t.Context().Done() }, func() { panic("mine") }} {
		logged := make(chan bool, 100)
		client, relay := relayed(t, logTo(func(string) {
			logged <- true
			mishap()
		}))
		relay.mute()
		must(client.Get(t.Context(), key))
		receive(t, logged)
		relay.cut()
		relay.isBroken.Store(false)
		must(client.Get(t.Context(), key))
		client.Close()
	}
}

func TestAHookThatPanicsLeavesNoLock(t *testing.T) {
	client, name := begin(t, linearizable)
	ctx := t.Context()
	panics := func(call func()) {
		defer func() { equal(t, recover(), any("mine")) }()
		call()
	}
	panics(func() {
		client.Lock(ctx, name, time.Hour, henge.Hook(func(context.Context, henge.Call) func(error) {
			return func(error) { panic("mine") }
		}))
	})
	lock := must(client.TryLock(ctx, name, time.Hour, henge.Hook(func(_ context.Context, call henge.Call) func(error) {
		if call.Operation == "unlock" {
			panic("mine")
		}
		return nil
	})))
	panics(func() { lock.Unlock(ctx) })
	must(client.TryLock(ctx, name, time.Hour))
}

func TestATokenFunctionThatHangsLeavesTheLastTokenInUse(t *testing.T) {
	_, key := begin(t)
	var hangs atomic.Bool
	token := henge.TokenFunc(func(context.Context) (string, error) {
		if hangs.Load() {
			<-t.Context().Done()
		}
		return "token", nil
	})
	client, relay := relayed(t, token)
	hangs.Store(true)
	relay.cut()
	relay.isBroken.Store(false)
	must(client.Get(t.Context(), key))
	client.Close()

	fails(t, errorOf(henge.Connect(t.Context(), relay.address, token, henge.ConnectTimeout(time.Second))),
		"token's function", henge.ErrUnavailable)
	lazy := must(henge.New(relay.address, token, quiet, henge.Timeout(100*time.Millisecond)))
	defer lazy.Close()
	until(t, "an error that names the function", func() bool {
		return strings.Contains(errorOf(lazy.Get(t.Context(), key)).Error(), "token's function")
	})
}

func TestATokenThatAlwaysComesLateIsUsed(t *testing.T) {
	_, key := begin(t)
	client := must(henge.New(endpoints(t)[0], quiet, henge.TokenFunc(func(context.Context) (string, error) {
		time.Sleep(1500 * time.Millisecond)
		return "token", nil
	})))
	defer client.Close()
	must(client.Get(t.Context(), key, henge.Timeout(patience)))
}

func TestOnlyACommandThatWritesStaysWithASilentNode(t *testing.T) {
	_, key := begin(t)
	client, relay := relayed(t, typed)
	must(client.Execute(t.Context(), []string{"INCR", key}))
	relay.mute()
	equal(t, must(client.Execute(t.Context(), []string{"GET", key})), any("1"))
	relay.mute()
	fails(t, errorOf(client.Execute(t.Context(), []string{"INCR", key}, henge.Timeout(3*time.Second))),
		"if the command writes", henge.ErrOutcomeUnknown, context.DeadlineExceeded)
	equal(t, held(t, client, key), "2")
}
