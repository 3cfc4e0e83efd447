package henge

import (
	"cmp"
	"hash/crc32"
	"math/rand/v2"
	"slices"
	"time"
)

const (
	avoidAfterRefusal = 100 * time.Millisecond
	trialInterval     = time.Second            // A node that is suspected to be down gets one trial call per interval.
	trialTimeout      = 100 * time.Millisecond // A suspect node has this long to answer, plus the round trip.
	failuresToSuspect = 3
	roundTripMax      = 500 * time.Millisecond // Slower answers are due to the node's work, not its distance.

	latencyWindow     = 400 * time.Millisecond
	windowAnswersMin  = 2
	latencyMargin     = 5 * time.Millisecond
	latencyMemory     = time.Minute // Older measurements expire, because the node may have become quick.
	usualParts        = 8           // An answer has a weight of 1/usualParts in the moving average.
	outlierFactor     = 4
	callsPerTrial     = 32
	latenciesPerTrial = 10
	trialPauseMax     = 2 * time.Second
)

// A traffic is a kind of call whose latency is tracked separately.
type traffic int

const (
	reads traffic = iota
	writes
	// Pinned calls go to the key's first owner however slow it is, so that all writers of a key use the same node.
	pinned
)

// A route says where a call should go. Without a key, any node will do.
type route struct {
	bucket, key string
	traffic     traffic
}

// health is what the client has seen of one connection. The cluster's mutex guards it.
type health struct {
	servedAt, avoidUntil   time.Time
	suspect                bool
	failures               int
	greeting, usualReplace time.Duration
	latencies              [pinned]latency
}

// A latency tracks a node's shortest answer time in the last one or two time windows. With the minimum, one slow key
// doesn't make the node look slow, and one quick answer makes the node count as quick again.
type latency struct {
	recent, usual, previousMin, windowMin time.Duration
	windowBegan, answeredAt, triedAt      time.Time
	answers, avoided                      int
}

func (l *latency) note(took time.Duration, now time.Time) {
	l.usual = cmp.Or(l.usual, took)
	l.usual += (min(took, outlierFactor*l.usual+latencyMargin) - l.usual) / usualParts
	if l.answers == 0 {
		l.windowBegan, l.windowMin = now.Add(-took), took
	}
	l.windowMin = min(l.windowMin, took)
	if l.answers++; l.answers >= windowAnswersMin && now.Sub(l.windowBegan) >= latencyWindow {
		l.previousMin, l.answers = l.windowMin, 0
	}
	l.recent, l.answeredAt = min(l.previousMin, l.windowMin), now
}

// isMuchSlowerThan reports whether calls should prefer the other node. A node without recent answers counts as quick,
// so that calls go there and measure it.
func (l *latency) isMuchSlowerThan(other *latency, now time.Time) bool {
	if now.Sub(other.answeredAt) >= latencyMemory {
		return l.recent > latencyMargin
	}
	return l.recent > 2*max(other.usual, other.recent)+latencyMargin
}

// takeTrial counts a call that would avoid the node for being slow. It reports whether the call should go there anyway,
// to find out whether the node is quick again.
func (l *latency) takeTrial(now time.Time) bool {
	if l.avoided++; l.avoided < callsPerTrial || now.Sub(l.triedAt) < min(latenciesPerTrial*l.recent, trialPauseMax) {
		return false
	}
	l.avoided, l.triedAt = 0, now
	return true
}

func (h *health) noteServed(now time.Time) {
	h.servedAt, h.failures = now, 0
	if h.suspect {
		h.suspect, h.avoidUntil = false, time.Time{}
	}
}

func (h *health) noteRefusal(now time.Time) {
	if until := now.Add(avoidAfterRefusal); until.After(h.avoidUntil) {
		h.avoidUntil = until
	}
}

// noteFailure counts a failed call. The node is suspected to be down only after several failures, because a single
// failure may be due to the call's key.
func (h *health) noteFailure(now time.Time, timeout time.Duration) {
	if h.failures++; h.failures >= failuresToSuspect {
		h.noteSilence(now, timeout)
	}
}

func (h *health) noteSilence(now time.Time, timeout time.Duration) {
	if now.Sub(h.servedAt) >= timeout {
		h.suspect, h.avoidUntil = true, now.Add(trialInterval)
	}
}

// A choice is the link for one attempt, with a snapshot of the node's health.
type choice struct {
	*link
	isTrial, hasOthers, hasUntriedOwner bool
	others                              int // The number of further nodes that are connected.
	roundTrip, replaceTook              time.Duration
}

// patience returns how long to wait for the node's answer: the usual timeout, or less for a node that is suspected to
// be down.
func (to choice) patience(usual time.Duration) time.Duration {
	if to.isTrial {
		return min(usual, trialTimeout+to.roundTrip)
	}
	return usual
}

// choose returns the first healthy owner that the call has not tried, or else the next best node. It appends the chosen
// node's address to *tried.
func (c *cluster) choose(way route, tried *[]string, now time.Time) (choice, *failure) {
	var owners []string
	if way.key != "" {
		owners = c.ring.Load().owners(way.bucket, way.key)
	}
	c.mutex.Lock()
	defer c.mutex.Unlock()
	var best *link
	if len(owners) > 0 && len(*tried) == 0 {
		best = c.links[owners[0]]
	}
	if best == nil || best.health.avoidUntil.After(now) {
		if best = c.nextBest(way, owners, *tried, now); best == nil {
			return choice{}, c.whyNone()
		}
	}
	if best.health.suspect {
		best.health.avoidUntil = now.Add(trialInterval)
	} else if way.traffic != pinned && best.health.latencies[way.traffic].recent > latencyMargin {
		quicker := c.quickest(best, way.traffic, owners, *tried, now)
		if quicker != best && !best.health.latencies[way.traffic].takeTrial(now) {
			best = quicker
		}
	}
	*tried = append(slices.DeleteFunc(*tried, func(address string) bool { return address == best.address }), best.address)
	h := &best.health
	reading, writing := h.latencies[reads].recent, h.latencies[writes].recent
	roundTrip := min(cmp.Or(min(reading, writing), reading, writing, h.greeting), roundTripMax)
	others := len(c.links) - 1
	return choice{best, h.suspect, others > 0, c.hasUntriedOwner(owners, *tried), others, roundTrip, h.usualReplace}, nil
}

// hasUntriedOwner reports whether an owner that the call has not tried is connected, and not suspected to be down. A
// recent refusal doesn't count against it, since a node that is cut off from the owners of one key may reach those of
// another. A client that doesn't dial all owners counts any node, since that may forward the call.
func (c *cluster) hasUntriedOwner(owners, tried []string) bool {
	isLeft := func(address string) bool {
		return !slices.Contains(tried, address) && c.links[address] != nil && !c.links[address].health.suspect
	}
	isUndialed := func(address string) bool { return c.nodes[address] == nil }
	return slices.ContainsFunc(owners, isLeft) ||
		(slices.ContainsFunc(owners, isUndialed) && slices.ContainsFunc(c.addresses, isLeft))
}

func (c *cluster) nextBest(way route, owners, tried []string, now time.Time) (best *link) {
	// An endpoint may be an owner under another address, which the client can't recognize. So calls that must meet at
	// one node (pinned calls) try the endpoints in an order that depends only on the key.
	first := uint64(rand.Uint32())
	if way.traffic == pinned && way.key != "" {
		first = uint64(crc32.ChecksumIEEE([]byte(way.key)))
	}
	var bestRank [4]int
	for i, address := range c.addresses {
		candidate := c.links[address]
		if candidate == nil {
			continue
		}
		// The node of the last attempt is the worst choice. Nodes that are avoided after failures are the next worst.
		turn, place := slices.Index(tried, address), slices.Index(owners, address)
		if place < 0 {
			place = len(owners) + int((first+uint64(i))%uint64(len(c.addresses)))
		}
		rank := [4]int{oneIf(turn >= 0 && turn == len(tried)-1), oneIf(candidate.health.avoidUntil.After(now)), turn, place}
		if best == nil || slices.Compare(rank[:], bestRank[:]) < 0 {
			best, bestRank = candidate, rank
		}
	}
	return best
}

func oneIf(condition bool) int {
	if condition {
		return 1
	}
	return 0
}

func (c *cluster) quickest(best *link, kind traffic, owners, tried []string, now time.Time) *link {
	if slices.ContainsFunc(owners, func(address string) bool { return c.nodes[address] == nil }) {
		// Another endpoint may forward the call to an owner that this client doesn't dial.
		first := rand.IntN(len(c.addresses))
		owners = slices.Concat(owners, c.addresses[first:], c.addresses[:first])
	}
	for _, address := range owners {
		other := c.links[address]
		if other != nil && !other.health.suspect && !other.health.avoidUntil.After(now) && !slices.Contains(tried, address) &&
			best.health.latencies[kind].isMuchSlowerThan(&other.health.latencies[kind], now) {
			best = other
		}
	}
	return best
}

// note calls the function `change` on the health of a link, under the mutex.
func (c *cluster) note(l *link, change func(h *health, now time.Time)) {
	now := time.Now()
	c.mutex.Lock()
	defer c.mutex.Unlock()
	change(&l.health, now)
}
