package henge_test

import (
	"context"
	"iter"
	"slices"
	"strings"
	"testing"
	"time"

	"henge"
)

func TestALockOutlastsItsTTLAndGoesToTheNextHolder(t *testing.T) {
	const ttl = 2 * time.Second
	client, name := begin(t, linearizable)
	ctx, cancel := context.WithCancel(t.Context())
	first := must(client.Campaign(ctx, name, []byte("ada"), ttl))
	cancel()
	equal(t, held(t, client, name), "ada")
	fails(t, errorOf(client.TryLock(t.Context(), name, ttl)), "", henge.ErrLockHeld, henge.ErrNotApplied)
	ctx, cancel = context.WithTimeout(t.Context(), ttl*3/2)
	defer cancel()
	fails(t, errorOf(client.Lock(ctx, name, ttl)), "", henge.ErrLockHeld)
	equal(t, first.Held(), true)

	next := make(chan *henge.Lock)
	go func() { next <- must(client.Lock(t.Context(), name, ttl)) }()
	equal(t, first.Unlock(ctx), nil)
	equal(t, first.Unlock(ctx), nil)
	equal(t, first.Held(), false)
	equal(t, context.Cause(first.Context()), context.Canceled)
	second := <-next
	equal(t, second.Token() > first.Token(), true)
	equal(t, second.Unlock(ctx), nil)
	equal(t, must(client.Get(t.Context(), name)).Exists(), false)
}

func TestAHolderLearnsOfTheLossBeforeTheNextOneHasTheLock(t *testing.T) {
	direct, name := begin(t, linearizable)
	client, relay := relayed(t, linearizable)
	first := must(client.Lock(t.Context(), name, 2*time.Second))
	relay.cut()
	second := must(direct.Lock(t.Context(), name, time.Minute))
	equal(t, first.Held(), false)
	fails(t, first.Unlock(t.Context()), name, henge.ErrLockLost)
	equal(t, second.Token() > first.Token(), true)
	direct.Close()
	fails(t, context.Cause(second.Context()), "closed", henge.ErrLockLost)
}

func TestALocksContextEndsOnceItCannotBeRenewed(t *testing.T) {
	_, name := begin(t)
	client, relay := relayed(t, linearizable)
	lock := must(client.Lock(t.Context(), name, 2*time.Second))
	relay.answers.Lock()
	defer relay.answers.Unlock()
	<-lock.Context().Done()
	fails(t, context.Cause(lock.Context()), name, henge.ErrLockLost)
}

func TestAWaiterThatGivesUpLeavesTheQueue(t *testing.T) {
	client, name := begin(t, linearizable)
	first := must(client.Lock(t.Context(), name, time.Minute))
	ctx, cancel := context.WithCancel(t.Context())
	time.AfterFunc(300*time.Millisecond, cancel)
	fails(t, errorOf(client.Lock(ctx, name, time.Minute)), "cancelled", context.Canceled)
	equal(t, first.Unlock(ctx), nil)
	equal(t, must(client.TryLock(t.Context(), name, time.Minute)).Held(), true)
}

func TestAWatchTellsWhatItHasMissedWithoutAConnection(t *testing.T) {
	direct, prefix := begin(t, henge.Quorum(3))
	client, relay := relayed(t)
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	put := func(key, value string) { must(direct.Put(ctx, prefix+key, []byte(value))) }
	next, stop := iter.Pull2(client.WatchPrefix(ctx, prefix))
	defer stop()
	expect := func(want ...string) {
		t.Helper()
		var got []string
		for range want {
			state, err, _ := next()
			got = append(got, strings.TrimPrefix(must(state, err).Key, prefix)+"="+text(state))
		}
		slices.Sort(got)
		equal(t, got, want)
	}
	put("changed", "1")
	put("deleted", "1")
	put("same", "1")
	expect("changed=1", "deleted=1", "same=1")
	relay.cut()
	put("changed", "2")
	must(direct.Delete(ctx, prefix+"deleted"))
	relay.isBroken.Store(false)
	expect("changed=2", "deleted=")
	put("new", "3")
	expect("new=3")
	cancel()
	_, err, _ := next()
	fails(t, err, "cancelled", context.Canceled)
}

func TestAWatchOfAKeyEndsWithItsLoopOrItsClient(t *testing.T) {
	client, key := begin(t, linearizable)
	must(client.Put(t.Context(), key+"longer", []byte("other")))
	receipt := must(client.Put(t.Context(), key, []byte("1")))
	for state, err := range client.Watch(t.Context(), key) {
		equal(t, must(state, err), henge.State{Key: key, Values: [][]byte{[]byte("1")}, Version: receipt.Version})
		break
	}
	var last error
	for _, last = range client.Watch(t.Context(), key) {
		client.Close()
	}
	fails(t, last, "closed", henge.ErrClosed)
}

func TestAWatchThatCannotBeginSaysWhy(t *testing.T) {
	_, key := begin(t)
	client, relay := relayed(t)
	relay.cut()
	fails(t, firstError(client.Watch(t.Context(), key, henge.Timeout(200*time.Millisecond))),
		relay.address, henge.ErrUnavailable)
}

func TestAShutdownWithoutGraceLeavesTheQueuesAndReleasesTheLocks(t *testing.T) {
	direct, name := begin(t, linearizable)
	client, ctx := connectTo(t, endpoints(t), linearizable), t.Context()
	theirs, mine := must(direct.Lock(ctx, name, time.Hour)), must(client.Lock(ctx, name+"mine", time.Hour))
	waited := make(chan error)
	go func() { waited <- errorOf(client.Lock(ctx, name, time.Hour)) }()
	// A wait that begins later and lasts until its deadline gives the first one the time to join the queue.
	brief, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	fails(t, errorOf(client.Lock(brief, name, time.Hour)), "", henge.ErrLockHeld)
	equal(t, client.Shutdown(ended()), nil)
	fails(t, <-waited, "closed", henge.ErrClosed)
	fails(t, context.Cause(mine.Context()), "closed", henge.ErrClosed, henge.ErrLockLost)
	equal(t, theirs.Unlock(ctx), nil)
	must(direct.TryLock(ctx, name, time.Hour))
	must(direct.TryLock(ctx, name+"mine", time.Hour))
}

func TestAShutdownKeepsTryingToReleaseALockAndLogsItsFailure(t *testing.T) {
	_, name := begin(t)
	lines := make(chan string, 2)
	client, relay := relayed(t, linearizable, logTo(func(line string) { lines <- line }))
	must(client.Lock(t.Context(), name, time.Minute))
	relay.cut()
	equal(t, strings.Contains(receive(t, lines), "out of reach"), true)
	begun := time.Now()
	equal(t, client.Shutdown(ended()), nil)
	equal(t, time.Since(begun) > 1500*time.Millisecond, true)
	equal(t, strings.Contains(receive(t, lines), "could not release a lock"), true)
}
