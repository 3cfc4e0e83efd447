package henge

import (
	"container/list"
	"context"
	"sync"
	"time"
)

const (
	// The requests that a client has in flight. More would only wait at the nodes, where a timeout leaves a write's
	// outcome unknown.
	requestsMax = 1024
	// Nodes hold these two kinds of requests back on purpose, so each kind has its own bound. Together with requestsMax
	// they stay below the 16,384 requests that a node takes on one stream.
	lockWaitsMax = 8192
	siteWaitsMax = 4096
	// A request counts once more for each so many bytes, so that large ones can't delay the renewals of locks.
	bytesPerTurn = 32 << 10
)

func weightOf(bytes int) int { return 1 + bytes/bytesPerTurn }

// turns bound the requests in flight. The others wait in the order of their arrival, but the further requests of calls
// that are under way go first. A burst of updates would otherwise spend all its time on their reads.
type turns struct {
	mutex           sync.Mutex
	free            int
	underWay, fresh list.List // Each holds values of the type *turn.
}

// A turn is a request's claim to a share of the bound.
type turn struct {
	weight     int
	isUnderWay bool
	lastStart  time.Time // A request that has had to wait doesn't begin after this time. Zero means no such time.
	granted    chan struct{}
}

// take waits for the turn, but not beyond the end of ctx or the closing of abort. If it returns true, the caller must
// give the weight back.
func (t *turns) take(ctx context.Context, abort <-chan struct{}, claim turn) bool {
	t.mutex.Lock()
	if t.free >= claim.weight && t.underWay.Len()+t.fresh.Len() == 0 {
		t.free -= claim.weight
		t.mutex.Unlock()
		return true
	}
	line := &t.fresh
	if claim.isUnderWay {
		line = &t.underWay
	}
	granted := make(chan struct{})
	place := line.PushBack(&turn{weight: claim.weight, granted: granted})
	t.grant()
	t.mutex.Unlock()

	var tooLate <-chan time.Time
	if !claim.lastStart.IsZero() {
		tooLate = time.After(time.Until(claim.lastStart))
	}
	select {
	case <-granted:
		if claim.lastStart.IsZero() || time.Now().Before(claim.lastStart) {
			return true
		}
	case <-tooLate:
	case <-ctx.Done():
	case <-abort:
	}
	t.mutex.Lock()
	defer t.mutex.Unlock()
	if isClosed(granted) {
		t.free += claim.weight
	} else {
		line.Remove(place)
	}
	t.grant()
	return false
}

func (t *turns) give(weight int) {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	t.free += weight
	t.grant()
}

// grant wakes the first requests for which there is room. The caller must hold the mutex.
func (t *turns) grant() {
	for _, line := range [...]*list.List{&t.underWay, &t.fresh} {
		for line.Len() > 0 {
			next := line.Front().Value.(*turn)
			if next.weight > t.free {
				return
			}
			t.free -= next.weight
			line.Remove(line.Front())
			close(next.granted)
		}
	}
}
