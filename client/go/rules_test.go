package henge

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc/codes"

	"henge/internal/pb"
)

func TestKeysLieInTheirPartitions(t *testing.T) {
	home := uint32(0)
	r := newRing(&pb.RingReply{
		Nodes:  []*pb.RingNode{{Id: 1, Address: "low"}, {Id: 2, Address: "high"}},
		Ranges: []*pb.RingRange{{Last: 12738, Owners: []uint32{1}}, {Last: slotCount - 1, Owners: []uint32{2}}},
		Buckets: []*pb.RingBucket{{Name: "together", Home: &home},
			{Name: "tablets", Tablets: []*pb.RingTablet{{LastSlot: 12739, Partition: 5},
				{LastSlot: slotCount - 1, Partition: 16000}}}},
	})
	// 12739 is the check value of CRC-16/XMODEM.
	if slotOf("123456789") != 12739 || slotOf("a{123456789}{b}") != 12739 || slotOf("{}123456789") == slotOf("{}") {
		t.Error("a key has the wrong slot")
	}
	for bucket, want := range map[string]string{"": "high", "together": "low", "tablets": "low"} {
		if got := r.owners(bucket, "123456789"); !slices.Equal(got, []string{want}) {
			t.Errorf("in the bucket %q the owners are %v, want %s", bucket, got, want)
		}
	}
}

func TestASlowOwnerGetsOnlyTrialsAndPinnedCalls(t *testing.T) {
	now := time.Now()
	c := &cluster{addresses: []string{"a", "b"}, nodes: map[string]*node{"a": {}, "b": {}},
		links: map[string]*link{"a": {address: "a"}, "b": {address: "b"}}}
	c.ring.Store(newRing(&pb.RingReply{Nodes: []*pb.RingNode{{Id: 1, Address: "a"}, {Id: 2, Address: "b"}},
		Ranges: []*pb.RingRange{{Last: slotCount - 1, Owners: []uint32{1, 2}}}}))
	answer := func(address string, took time.Duration, count int) {
		for range count {
			now = now.Add(latencyWindow / 4)
			c.links[address].health.latencies[reads].note(took, now)
		}
	}
	expect := func(kind traffic, want int) {
		t.Helper()
		got := 0
		for range 100 {
			to, _ := c.choose(route{key: "k", traffic: kind}, new([]string), now)
			got += oneIf(to.address == "a")
		}
		if got != want {
			t.Errorf("the first owner got %d of 100 calls, want %d", got, want)
		}
	}
	answer("b", 10*time.Millisecond, 10)
	answer("a", 24*time.Millisecond, 10)
	expect(reads, 100)
	answer("a", 26*time.Millisecond, 10)
	expect(reads, 1)
	expect(writes, 100)
	expect(pinned, 100)
	answer("a", time.Millisecond, 1)
	expect(reads, 100)
	c.links["a"].health.noteSilence(now, time.Second)
	expect(pinned, 0)
	now = now.Add(trialInterval)
	expect(pinned, 1)
}

func TestRetriesRunOutAndComeBack(t *testing.T) {
	var quota retryQuota
	now := time.Now()
	left := func() (count int) {
		for quota.take(now) {
			count++
		}
		return count
	}
	first := left()
	now = now.Add(2 * retryInterval)
	later := left()
	quota.refund(retryInterval)
	if refunded := left(); first != 36 || later != 2 || refunded != 1 {
		t.Errorf("got %d, %d and %d retries, want 36, 2 and 1", first, later, refunded)
	}
}

// Real nodes seldom give the write of an update a concurrent version, so these cases drive the plan directly.
func TestAnUpdateSettlesConcurrentVersions(t *testing.T) {
	for name, c := range map[string]struct {
		strict, leased, merges bool
		values                 string
		own                    int
		after                  time.Duration
		want                   string
	}{
		"the older writer builds on the newer value":  {values: "b a+", own: 2, want: "write b+"},
		"the newer writer waits":                      {values: "a+ b", own: 1, want: "read"},
		"the newer writer goes on after the wait":     {values: "a+ b", own: 1, after: rivalWait, want: "write b+"},
		"a resolver doesn't repeat the change":        {merges: true, values: "b a+", own: 2, want: "write b,a+"},
		"a version that is soon replaced counts":      {values: "c", want: "done"},
		"one that is replaced late is in doubt":       {values: "c", after: bystanderWait, want: "unknown"},
		"three versions are in doubt":                 {values: "c b a+", own: 3, want: "unknown"},
		"the newest stays under a sloppy lease":       {leased: true, values: "a+ b", own: 1, want: "done"},
		"the newest waits under a strict lease first": {strict: true, leased: true, values: "a+ b", own: 1, want: "read"},
	} {
		p := &updatePlan{settings: &settings{}, isStrict: c.strict, isLeased: c.leased,
			change: func(now Read) ([]byte, error) { return fmt.Appendf(nil, "%s+", now.Values[0]), nil }}
		if c.merges {
			p.resolver = func(values [][]byte) ([]byte, error) { return fmt.Appendf(nil, "%s,%s", values[0], values[1]), nil }
		}
		now := time.Now()
		write, _, _ := p.onRead(readWith("a"), 0, now)
		p.onWritten(write, Receipt{Siblings: 2, Facts: &Facts{Leased: c.leased}}, nil, false, false, now)
		if got := stepOf(p.onRead(readWith(c.values), c.own, now.Add(c.after))); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestARefusedRetryOfAnUpdateMayStillComeToLight(t *testing.T) {
	p, now := &updatePlan{settings: &settings{}}, time.Now()
	p.onWritten(&pb.Request{OpIdHigh: 1, OpIdLow: 2}, Receipt{}, notApplied(codes.Aborted, "changed"), true, false, now)
	for _, end := range []error{notApplied(codes.Unavailable, "no quorum"), errors.New("of the function")} {
		if _, err := p.onError(end); !errors.Is(err, ErrOutcomeUnknown) || errors.Is(err, ErrNotApplied) {
			t.Errorf("got %v, want an unknown outcome", err)
		}
	}
	if got := stepOf(p.onRead(readWith("a+"), 1, now)); got != "done" || p.sought != [2]uint64{1, 2} {
		t.Errorf("got %q after looking for %v, want the end of the update", got, p.sought)
	}
}

func TestAnUpdateSupersedesOneWriteInDoubt(t *testing.T) {
	now, doubt := time.Now(), unknown(codes.Aborted, "changed")
	inDoubt := func() *updatePlan {
		p := &updatePlan{settings: &settings{}, change: func(now Read) ([]byte, error) {
			if string(now.Values[0]) == "full" {
				return nil, KeepKey
			}
			return fmt.Appendf(nil, "%s+", now.Values[0]), nil
		}}
		if _, err := p.onWritten(&pb.Request{OpIdHigh: 1, OpIdLow: 2}, Receipt{}, doubt, true, true, now); err != nil {
			t.Fatalf("got %v, want another read", err)
		}
		return p
	}
	for values, want := range map[string]string{"b": "write b+", "full": "unknown", "a+": "done"} {
		if got := stepOf(inDoubt().onRead(readWith(values), oneIf(values == "a+"), now)); got != want {
			t.Errorf("after a read of %q got %q, want %q", values, got, want)
		}
	}
	p := inDoubt()
	p.onWritten(&pb.Request{OpIdHigh: 3, OpIdLow: 4}, Receipt{}, notApplied(codes.Aborted, "changed"), true, false, now)
	write, _, _ := p.onRead(readWith("b"), 0, now)
	if p.sought != [2]uint64{1, 2} || write.SupersedesHigh != 1 || write.SupersedesLow != 2 {
		t.Errorf("looked for %v and wrote %v, want the first write in both", p.sought, write)
	}
	_, err := p.onWritten(write, Receipt{}, doubt, true, true, now)
	if !errors.Is(err, ErrOutcomeUnknown) || errors.Is(err, ErrConditionFailed) || errors.Is(err, ErrNotApplied) {
		t.Errorf("got %v after a second doubt, want an unknown outcome", err)
	}
}

func readWith(values string) Read {
	read := Read{Seen: Seen(values)}
	for value := range strings.FieldsSeq(values) {
		read.Values = append(read.Values, []byte(value))
	}
	return read
}

func stepOf(write *pb.Request, done *Receipt, err error) string {
	switch {
	case errors.Is(err, ErrOutcomeUnknown):
		return "unknown"
	case err != nil:
		return err.Error()
	case write != nil:
		return "write " + string(write.Value)
	case done != nil:
		return "done"
	}
	return "read"
}

func TestTurnsGoInOrderAndFirstToCallsUnderWay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		bound := turns{free: 2}
		bound.take(t.Context(), nil, turn{weight: 2})
		var order []int
		for i, claim := range []turn{{weight: 2}, {weight: 1}, {weight: 2, isUnderWay: true}} {
			go func() {
				bound.take(t.Context(), nil, claim)
				order = append(order, i)
				bound.give(claim.weight)
			}()
			synctest.Wait()
		}
		bound.give(1)
		if synctest.Wait(); len(order) > 0 {
			t.Errorf("request %v has overtaken larger ones", order)
		}
		bound.give(1)
		if synctest.Wait(); !slices.Equal(order, []int{2, 0, 1}) || bound.free != 2 {
			t.Errorf("got the order %v and %d free turns, want [2 0 1] and 2", order, bound.free)
		}
	})
}

func TestARequestThatGivesUpMakesWayForTheNext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		bound, within := turns{free: 1}, termOf(5*time.Second)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		results := make(chan bool, 2)
		go func() { results <- bound.take(ctx, nil, turn{weight: 2}) }()
		go func() { results <- bound.take(t.Context(), nil, turn{weight: 2, lastStart: within.lastStart()}) }()
		synctest.Wait()
		isTaken := bound.take(t.Context(), nil, turn{weight: 1})
		if waited := time.Since(within.begun); !isTaken || <-results || <-results || waited != 4*time.Second {
			t.Errorf("the small request has waited %v, want it alone to begin, after four fifths of the term", waited)
		}
	})
}

func TestOnlyAnAnswerAllowsFurtherCancellations(t *testing.T) {
	var quota cancelQuota
	now := time.Now()
	leftAfterAnswer := func(at time.Duration) (count int) {
		for quota.noteAnswer(now.Add(at)); quota.take(); {
			count++
		}
		return count
	}
	got := []int{leftAfterAnswer(0), leftAfterAnswer(cancelPeriod / 2), leftAfterAnswer(cancelPeriod)}
	if !slices.Equal(got, []int{cancelsMax, 0, cancelsMax}) {
		t.Errorf("got %v cancellations, want none in the middle of the period", got)
	}
}
