// Package henge is the Go SDK of Henge, a key-value cluster in the style of Dynamo.
//
// A [Client] sends each call to an owner of its key, and tries other nodes until the call times out. A write takes
// effect at most once, however often it is sent. The error of a failed write is either [ErrNotApplied] or
// [ErrOutcomeUnknown].
package henge

import (
	"context"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"
)

const (
	keyBytesMax    = 4096
	valueBytesMax  = 1 << 20
	bucketBytesMax = 64
	replicasMax    = 255
	otherSitesMax  = 4

	defaultBucket          = "default"
	defaultTimeout         = 5 * time.Second
	defaultConnectTimeout  = 3 * time.Second
	defaultFailoverTimeout = 500 * time.Millisecond
)

// A Client has a connection to each node. Any number of goroutines may share it.
type Client struct {
	cluster *cluster
	settings
}

// Connect returns once the nodes have answered. The endpoints are host:port of any nodes, separated by commas.
// The context bounds only this wait; the client lives until [Client.Close].
func Connect(ctx context.Context, endpoints string, options ...ConnectOption) (*Client, error) {
	client, err := newClient(ctx, endpoints, options, false)
	if err != nil {
		return nil, err
	}
	if err := client.cluster.settle(ctx); err != nil {
		client.Close()
		return nil, err
	}
	return client, nil
}

// New is like [Connect], but waits for no node, so it succeeds while the cluster is down. The client connects in the
// background, and each call waits for a connection within its own timeout.
func New(endpoints string, options ...ConnectOption) (*Client, error) {
	return newClient(context.Background(), endpoints, options, true)
}

func newClient(ctx context.Context, endpoints string, options []ConnectOption, isLazy bool) (*Client, error) {
	how := dialing{connectTimeout: defaultConnectTimeout, failoverTimeout: defaultFailoverTimeout}
	for _, option := range options {
		if option != nil {
			option.configure(&how)
		}
	}
	for address := range strings.SplitSeq(endpoints, ",") {
		address = strings.TrimSpace(address)
		host, port, _ := net.SplitHostPort(address)
		if number, err := strconv.ParseUint(port, 10, 16); err != nil || number == 0 || host == "" {
			return nil, invalid("%q is not an endpoint: write host:port, such as 127.0.0.1:7400", address)
		}
		how.endpoints = append(how.endpoints, address)
	}
	if how.connectTimeout <= 0 || how.failoverTimeout <= 0 {
		return nil, invalid("ConnectTimeout or FailoverTimeout leaves no time: give one above 0")
	}
	if err := how.defaults.check(); err != nil {
		return nil, err
	}
	cluster := newCluster(how)
	err := cluster.readCertificates()
	if err == nil && !(isLazy && how.tokenMayComeLater) {
		err = cluster.readToken(ctx, max(how.connectTimeout, tokenPatience))
	}
	if err != nil {
		cluster.end()
		return nil, err
	}
	cluster.start()
	return &Client{cluster, how.defaults}, nil
}

// With returns a view of the client whose calls have these options. The view shares the client's connections.
func (c *Client) With(options ...Option) *Client {
	if len(options) == 0 {
		return c
	}
	view := *c
	for _, option := range options {
		option.apply(&view.settings)
	}
	return &view
}

// Owners returns the addresses of the nodes that own a key, in the order in which to ask them. It returns none
// before the first connection.
func (c *Client) Owners(key string, options ...Option) []string {
	return slices.Clone(c.cluster.ring.Load().owners(c.With(options...).bucket, key))
}

// check rejects settings that the protocol can't carry. The node checks the rest.
func (s *settings) check() error {
	switch {
	case len(s.bucket) > bucketBytesMax || !utf8.ValidString(s.bucket):
		return invalid("%.80q can't name a bucket: give 1 to %d letters, digits, '-', '_' and '.'", s.bucket, bucketBytesMax)
	case s.quorum < 0 || s.quorum > replicasMax:
		return invalid("the quorum is %d: give 1 to %d, or 0 for that of the bucket", s.quorum, replicasMax)
	case s.sites < 0 || s.sites > otherSitesMax:
		return invalid("the write can't wait for %d other sites: give 0 to %d", s.sites, otherSitesMax)
	case s.timeout < 0 || s.ttl < 0:
		return invalid("the timeout is %v and the TTL %v: give no negative time", s.timeout, s.ttl)
	}
	return nil
}

func checkKey(key string, bytesMin int) error {
	if len(key) < bytesMin || len(key) > keyBytesMax {
		return invalid("the key has %d bytes: give %d to %d", len(key), bytesMin, keyBytesMax)
	}
	return nil
}

// checkValues rejects oversized values, because an oversized request would end the stream that all calls share.
func checkValues(values ...[]byte) error {
	for _, value := range values {
		if len(value) > valueBytesMax {
			return invalid("a value or context has %d bytes: give at most %d", len(value), valueBytesMax)
		}
	}
	return nil
}

func (c *Client) isStrict() bool {
	return c.strict || c.cluster.ring.Load().bucket(c.bucket).GetMode() == "strict"
}
