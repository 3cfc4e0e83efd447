package henge

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/codes"

	"henge/internal/logqueue"
	"henge/internal/pb"
)

const settleTime = 250 * time.Millisecond // Connect waits this long for the other nodes after the first.

// A cluster holds the connections that a client shares with its views, the clients that [Client.With] returns.
type cluster struct {
	dialing
	life          context.Context
	end           context.CancelFunc
	goroutines    sync.WaitGroup
	ring          atomic.Pointer[ring]
	newestVersion atomic.Uint64 // The highest cluster state version that any node has reported.
	changed       chan struct{} // Wakes settle() when a node connects or fails.
	quota         retryQuota
	log           logqueue.Queue

	requests, lockWaits, siteWaits turns

	calls, lockCalls gate            // A close gives the calls that ask for a lock a time of their own.
	closing          context.Context // It ends when the client begins to close, some time before the context `life`.
	beginClosing     context.CancelFunc
	closeOnce        sync.Once

	mutex     sync.Mutex
	nodes     map[string]*node
	addresses []string         // The keys of the map `nodes`, sorted.
	links     map[string]*link // The links that currently take requests, by address.
	locks     map[*Lock]bool   // The locks that a close has to release.

	lastSecrets lastSecrets
}

func newCluster(how dialing) *cluster {
	c := &cluster{dialing: how, changed: make(chan struct{}, 1),
		log:   logqueue.Queue{Logger: how.logger},
		calls: gate{isEmpty: make(chan struct{}, 1)}, lockCalls: gate{isEmpty: make(chan struct{}, 1)},
		requests: turns{free: requestsMax}, lockWaits: turns{free: lockWaitsMax}, siteWaits: turns{free: siteWaitsMax},
		nodes: map[string]*node{}, links: map[string]*link{}, locks: map[*Lock]bool{}}
	c.life, c.end = context.WithCancel(context.Background())
	c.closing, c.beginClosing = context.WithCancel(context.Background())
	c.ring.Store(newRing(&pb.RingReply{Cluster: how.clusterID}))
	return c
}

func (c *cluster) start() {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	c.keep(c.endpoints)
}

// settle waits for the first connections. Calls would otherwise begin at nodes that don't own their keys.
func (c *cluster) settle(ctx context.Context) error {
	all, cancel := context.WithTimeout(ctx, c.connectTimeout)
	defer cancel()
	var rest <-chan time.Time
	for over := false; ; {
		ready, pending, err := c.survey()
		if ready && rest == nil {
			rest = time.After(settleTime)
		}
		if over || !pending {
			if err != nil && ctx.Err() == context.Canceled {
				return c.interruption(ctx)
			}
			return err
		}
		select {
		case <-c.changed:
		case <-rest:
			over = true
		case <-all.Done():
			over = true
		}
	}
}

// survey reports whether any node is connected, whether any is still worth waiting for, and why Connect would fail now.
func (c *cluster) survey() (ready, pending bool, err error) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	ready, code := len(c.links) > 0, codes.Unavailable
	for address, n := range c.nodes {
		switch {
		case c.links[address] != nil:
		case n.failure == nil || isTransient(n.failure.code):
			pending = pending || n.failure == nil || !ready
		case n.failure.cause == foreign && c.clusterID == "" && slices.Contains(c.endpoints, address):
			return ready, false, notApplied(n.failure.code, "%s", n.failure.message)
		default:
			code = n.failure.code
		}
	}
	if !ready {
		err = notApplied(code, "%s", c.whyNone().message)
	}
	return ready, pending, err
}

// keep dials these addresses, and drops the connections to all others. The caller must hold the mutex.
func (c *cluster) keep(addresses []string) {
	for address, n := range c.nodes {
		if !slices.Contains(addresses, address) {
			n.stop()
			delete(c.nodes, address)
			delete(c.links, address)
		}
	}
	for _, address := range addresses {
		if c.nodes[address] == nil {
			ctx, stop := context.WithCancel(c.life)
			n := &node{cluster: c, address: address, stop: stop}
			c.nodes[address] = n
			c.goroutines.Go(func() { n.stayConnected(ctx) })
		}
	}
	c.addresses = slices.Sorted(maps.Keys(c.nodes))
}

func (c *cluster) hasHealthyNodeBeside(address string) bool {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	for other, l := range c.links {
		if other != address && !l.health.suspect {
			return true
		}
	}
	return false
}

// install adopts the ring if it belongs to the client's cluster and is newer than the current ring, and returns the id
// of that cluster.
func (c *cluster) install(reply *pb.RingReply) string {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	known := c.ring.Load()
	if (known.Cluster == "" || known.Cluster == reply.Cluster) && reply.Version > known.Version && c.life.Err() == nil {
		c.ring.Store(newRing(reply))
		raise(&c.newestVersion, reply.Version)
		if !c.endpointsOnly {
			addresses := slices.Clone(c.endpoints)
			for _, member := range reply.Nodes {
				addresses = append(addresses, member.Address)
			}
			c.keep(addresses)
		}
	}
	return c.ring.Load().Cluster
}

// whyNone explains why no node is connected. If all nodes have denied the credentials, the failure is the oldest of
// these denials. The caller must hold the mutex.
func (c *cluster) whyNone() *failure {
	var parts []string
	var denials []*failure
	for _, address := range c.addresses {
		why := c.nodes[address].failure
		if why == nil {
			parts = append(parts, address+": no answer yet")
			continue
		}
		parts = append(parts, why.message)
		if why.isDenial() {
			denials = append(denials, why)
		}
	}
	none := &failure{cause: unsent, code: codes.Unavailable, message: "no node is connected: " + strings.Join(parts, "; ")}
	if len(denials) == len(c.addresses) {
		oldest := slices.MinFunc(denials, func(a, b *failure) int { return a.deniedAt.Compare(b.deniedAt) })
		none.code, none.deniedAt = oldest.code, oldest.deniedAt
		none.isOfOldSecrets = slices.ContainsFunc(denials, func(f *failure) bool { return f.isOfOldSecrets })
	}
	return none
}

// codeOfRefusal turns a refusal by a node with an older cluster state into Unavailable, so that the call is retried.
// Such a node may refuse what other nodes serve, such as a call to a new bucket.
func (c *cluster) codeOfRefusal(code codes.Code, version uint64) codes.Code {
	byState := code == codes.NotFound || code == codes.InvalidArgument || code == codes.FailedPrecondition
	if byState && version > 0 && version < c.newestVersion.Load() {
		return codes.Unavailable
	}
	return code
}

// interruption returns an error if the call was cancelled or the client is closed, and nil otherwise.
func (c *cluster) interruption(ctx context.Context) *Error {
	if c.life.Err() != nil {
		return closedError()
	}
	if ctx.Err() == context.Canceled {
		if context.Cause(ctx) == errClosing {
			return closedError()
		}
		return notApplied(codes.Canceled, "the call was cancelled").because(context.Cause(ctx))
	}
	return nil
}

// sleep waits for the pause, but returns early if the context ends or the client closes.
func (c *cluster) sleep(ctx context.Context, pause time.Duration) {
	if pause > 0 {
		select {
		case <-time.After(pause):
		case <-ctx.Done():
		case <-c.life.Done():
		}
	}
}

func signal(wake chan<- struct{}) {
	select {
	case wake <- struct{}{}:
	default:
	}
}

func awaits(ctx context.Context, wake <-chan struct{}) bool {
	select {
	case <-wake:
		return true
	case <-ctx.Done():
		return false
	}
}

func isClosed(channel <-chan struct{}) bool {
	select {
	case <-channel:
		return true
	default:
		return false
	}
}

func raise(number *atomic.Uint64, to uint64) {
	for now := number.Load(); now < to && !number.CompareAndSwap(now, to); {
		now = number.Load()
	}
}
