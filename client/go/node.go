package henge

import (
	"context"
	"log/slog"
	"math/rand/v2"
	"time"

	"google.golang.org/grpc/codes"

	"henge/internal/pb"
)

const (
	reconnectPauseMin = 50 * time.Millisecond
	reconnectPauseMax = time.Second
	dialsMax          = 8 // The dials to one address that may be under way at once.
	// The question to a silent link has this part of the failover timeout before the first dial. It spares a healthy node
	// a handshake for each slow call.
	headStartParts = 10
	// After so many dials without an answer, each further pause is twice as long, up to the maximum.
	quickDials   = 4
	dialPauseMax = 5 * time.Second
)

// A node is an address that a goroutine keeps connected. Behind a load balancer, each connection may lead to another
// member of the cluster.
type node struct {
	cluster *cluster
	address string
	stop    context.CancelFunc
	failure *failure // Why the node is not connected, or nil while a dial is yet to tell. The cluster's mutex guards it.
	isLost  bool     // True if the last line that was logged about the node is a warning.
}

func (n *node) stayConnected(ctx context.Context) {
	for pause := reconnectPauseMin; ctx.Err() == nil; pause = min(2*pause, reconnectPauseMax) {
		if l, why := n.dial(ctx); l == nil {
			n.publish(nil, why)
			n.noteLost(ctx, why.message)
		} else {
			pause = reconnectPauseMin
			n.publish(l, nil)
			n.noteBack()
			n.tend(ctx, l)
		}
		n.cluster.sleep(ctx, pause/2+rand.N(pause/2))
	}
}

// publish gives new calls this link, or tells them why there is none.
func (n *node) publish(l *link, why *failure) {
	c := n.cluster
	c.mutex.Lock()
	defer c.mutex.Unlock()
	if n.failure = why; c.nodes[n.address] != n {
		return
	}
	if c.links[n.address] = l; l == nil {
		delete(c.links, n.address)
	}
	signal(c.changed)
}

func (n *node) noteLost(ctx context.Context, reason string) {
	if !n.isLost && ctx.Err() == nil {
		n.isLost = true
		n.cluster.log.Add(ctx, slog.LevelWarn, "henge: a node is out of reach", "address", n.address, "reason", reason)
	}
}

func (n *node) noteBack() {
	if n.isLost {
		n.isLost = false
		n.cluster.log.Add(n.cluster.life, slog.LevelInfo, "henge: a node is back", "address", n.address)
	}
}

// tend replaces the link if it falls silent or has outdated credentials. It returns once the last link has broken.
func (n *node) tend(ctx context.Context, l *link) {
	for {
		var look <-chan time.Time
		expectsLife := l.expectsLife
		if due := l.dueTime(); !due.IsZero() {
			// No time that is set during this wait can be due before its end, so busy links need not wake this loop.
			look, expectsLife = time.After(min(time.Until(due), n.cluster.failoverTimeout)), nil
		}
		select {
		case <-expectsLife:
		case <-look:
			l = n.replaceIfSilent(ctx, l)
		case <-l.isDenied:
			l = n.replaceIfOutdated(ctx, l)
		case <-l.broken:
			if l.breakage.isDenial() { // The node is well, and still answers the single calls that it has begun.
				n.publish(nil, nil)
				l.drain()
			} else {
				n.publish(nil, l.breakage.asLoss())
				l.close(l.breakage.asLoss())
				n.noteLost(ctx, l.breakage.message)
			}
			return
		}
	}
}

// replaceIfSilent asks a silent link for the ring, and dials the address again. It returns the link that answers first.
func (n *node) replaceIfSilent(ctx context.Context, old *link) *link {
	heard, isAsked := old.doubt()
	if heard == nil {
		return old
	}
	question, cancel := context.WithCancel(old.life)
	defer cancel()
	n.cluster.goroutines.Go(func() {
		if _, err := old.admin.GetRing(question, &pb.RingRequest{}); err == nil || old.failureOf(err).isDenial() {
			old.showLife()
		}
	})
	race := n.newRace(ctx)
	defer race.cancel()
	timeout, received := n.cluster.failoverTimeout, old.received.Load()
	nextDial, lostAt := time.After(timeout), time.After(timeout)
	if isAsked {
		nextDial = time.After(timeout / headStartParts)
	}
	isSilent := func() bool { return !isClosed(heard) && old.received.Load() < received+busyBytesMin }
	why := old.move()
	for isSilent() {
		select {
		case <-heard:
		case <-old.broken:
			return old
		case <-lostAt:
			if isSilent() {
				n.noteLost(ctx, why.message)
			}
		case <-nextDial:
			nextDial = race.addIfNeeded()
		case end := <-race.ends:
			race.pending--
			if end.link != nil && isSilent() {
				n.noteLost(ctx, why.message)
				n.publish(end.link, nil)
				old.leave(why)
				n.noteBack()
				return end.link
			} else if end.link != nil {
				end.link.close(why)
			}
		}
	}
	old.showLife()
	n.noteBack()
	return old
}

// dial returns a new link. The first connection may reach a frozen node, so it begins more while none is ready.
func (n *node) dial(ctx context.Context) (*link, *failure) {
	race := n.newRace(ctx)
	defer race.cancel()
	race.add()
	lastDial, nextDial := time.Now().Add(n.cluster.connectTimeout), time.After(n.cluster.failoverTimeout)
	for {
		select {
		case end := <-race.ends:
			if race.pending--; end.link != nil || end.why.isDenial() || race.pending == 0 {
				return end.link, end.why
			}
		case <-nextDial:
			if time.Now().Before(lastDial) {
				nextDial = race.addIfNeeded()
			}
		case <-ctx.Done():
			return nil, &failure{cause: unsent, code: codes.Unavailable, message: n.address + ": no longer dialed"}
		}
	}
}

// A race is a number of dials to one address. Those that nobody has taken from the channel end with cancel.
type race struct {
	node           *node
	life, wanted   context.Context
	cancel         context.CancelFunc
	ends           chan dialEnd
	begun, pending int
}

type dialEnd struct {
	link *link
	why  *failure
}

func (n *node) newRace(ctx context.Context) *race {
	wanted, cancel := context.WithCancel(ctx)
	return &race{node: n, life: ctx, wanted: wanted, cancel: cancel, ends: make(chan dialEnd)}
}

func (r *race) add() {
	r.begun++
	r.pending++
	r.node.cluster.goroutines.Go(func() {
		l, why := r.node.cluster.connect(r.life, r.wanted, r.node.address)
		select {
		case r.ends <- dialEnd{l, why}:
		case <-r.wanted.Done():
			if l != nil {
				l.close(l.retirement())
			}
		}
	})
}

// addIfNeeded dials unless calls can go to another node. With EndpointsOnly, the other addresses may lead to this node.
// The channel that it returns tells when to call it again.
func (r *race) addIfNeeded() <-chan time.Time {
	c := r.node.cluster
	if r.pending < dialsMax && (c.endpointsOnly || !c.hasHealthyNodeBeside(r.node.address)) {
		r.add()
	}
	grown := c.failoverTimeout << min(max(r.begun-quickDials, 0), doublingsMax)
	return time.After(max(c.failoverTimeout, min(grown, dialPauseMax)))
}
