package henge

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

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
