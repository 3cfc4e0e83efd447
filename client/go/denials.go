package henge

import (
	"context"
	"slices"
	"time"

	"google.golang.org/grpc/codes"
)

// denials are the links that have denied one call, although the client has no better credentials for them.
type denials []*link

// judge returns what a denial on this link means for the call. It is final only if neither other credentials nor
// another node may help, since the nodes don't all read a new access file at the same moment.
func (d *denials) judge(ctx context.Context, timeout <-chan time.Time, l *link, denial *failure) *failure {
	why := l.reconsider(ctx, timeout, denial)
	if why.isDenial() {
		if !slices.Contains(*d, l) {
			*d, why.isFirstOfLink = append(*d, l), true
		}
		why.othersMayAdmit = l.cluster.mayAdmit(*d)
	}
	return why
}

// mayAdmit reports whether a node is left that is connected or about to be. Nodes that are down don't count.
func (c *cluster) mayAdmit(denied denials) bool {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	for address, n := range c.nodes {
		l := c.links[address]
		if (l == nil && n.failure == nil) || (l != nil && !l.health.suspect && !slices.Contains(denied, l)) {
			return true
		}
	}
	return false
}

// A review finds out whether other credentials would help the calls that a node has denied. They all share it.
type review struct {
	done           chan struct{}
	isFinal        bool
	isOfOldSecrets bool
	remark         string
}

// reconsider returns a denial as it stands, or a failure that leads to a retry if the credentials have changed.
func (l *link) reconsider(ctx context.Context, timeout <-chan time.Time, denial *failure) *failure {
	l.mutex.Lock()
	if l.review == nil {
		l.review = &review{done: make(chan struct{})}
		signal(l.isDenied)
	}
	r := l.review
	l.mutex.Unlock()
	select {
	case <-r.done:
		if r.isFinal {
			return &failure{cause: denial.cause, code: denial.code, message: denial.message + r.remark,
				isOfOldSecrets: r.isOfOldSecrets}
		}
	case <-l.retired:
	case <-ctx.Done():
		return denial
	case <-timeout:
		return denial
	}
	return &failure{cause: denial.cause, code: codes.Unavailable, message: denial.message}
}

// replaceIfOutdated carries out the link's review, and returns the link that takes the calls from then on. The old
// link stays until the node has accepted the new credentials, since it may still serve other buckets.
func (n *node) replaceIfOutdated(ctx context.Context, old *link) *link {
	old.mutex.Lock()
	r := old.review
	old.review = nil
	old.mutex.Unlock()
	defer close(r.done)
	if present := n.cluster.readSecrets(ctx, tokenPatience); present.equals(old.secrets) {
		r.isFinal, r.isOfOldSecrets, r.remark = true, present.unreadable != nil, present.remark()
		return old
	}
	next, why := n.dial(ctx)
	if next == nil {
		r.isFinal, r.remark = why.isDenial(), "; the client's new credentials are denied too: "+why.message
		r.isOfOldSecrets = why.isOfOldSecrets
		return old
	}
	n.publish(next, nil)
	old.drain()
	return next
}
