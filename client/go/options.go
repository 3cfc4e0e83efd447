package henge

import (
	"context"
	"log/slog"
	"time"

	"henge/internal/pb"
)

// An Option applies to one call. Given to [Connect], [New] or [Client.With], it applies to all calls of the returned
// client.
type Option func(*settings)

type settings struct {
	bucket         string
	quorum, sites  int
	strict, hasTTL bool
	timeout, ttl   time.Duration
	resolver       func(values [][]byte) ([]byte, error)
	hook           func(context.Context, Call) func(error)
	onSynced       func()
}

// Bucket names the bucket. Without it, calls go to the bucket "default".
func Bucket(name string) Option { return func(s *settings) { s.bucket = name } }

// Quorum is the number of replicas that must take part. Without it, the bucket decides.
func Quorum(replicas int) Option { return func(s *settings) { s.quorum = replicas } }

// Strict lets only the owners of a key count towards the quorum.
func Strict(strict bool) Option { return func(s *settings) { s.strict = strict } }

// Sites makes a write in a shared bucket wait for this many other sites. If the timeout comes first, the write still
// succeeds with fewer sites, so check Receipt.Facts.Sites.
func Sites(others int) Option { return func(s *settings) { s.sites = others } }

// Timeout bounds a call with all its retries, as does the deadline of its context. With neither, a call has 5 seconds.
// Timeout does not bound the wait of [Client.Lock] or [Client.Campaign]: only their context does.
func Timeout(timeout time.Duration) Option { return func(s *settings) { s.timeout = timeout } }

// TTL is how long a written value lasts; 0 is forever. Without it, the bucket decides.
func TTL(ttl time.Duration) Option { return func(s *settings) { s.ttl, s.hasTTL = ttl, true } }

// Resolver merges the concurrent values that Get, GetMany and Update find. It must keep the changes of all of them.
func Resolver(merge func(values [][]byte) ([]byte, error)) Option {
	return func(s *settings) { s.resolver = merge }
}

func (s *settings) ttlMs() *uint64 {
	if !s.hasTTL {
		return nil
	}
	return milliseconds(s.ttl)
}

// milliseconds converts a TTL to milliseconds. It rounds up, because 0 means forever.
func milliseconds(ttl time.Duration) *uint64 {
	count := (uint64(ttl) + uint64(time.Millisecond) - 1) / uint64(time.Millisecond)
	return &count
}

func (s *settings) quorumField() *uint32 { return unlessZero(uint32(s.quorum)) }

func (s *settings) mode() pb.QuorumMode {
	if s.strict {
		return pb.QuorumMode_QUORUM_MODE_STRICT
	}
	return pb.QuorumMode_QUORUM_MODE_SLOPPY
}

// A ConnectOption says how a client reaches the nodes. Each [Option] is also a ConnectOption.
type ConnectOption interface{ configure(*dialing) }

type dialOption func(*dialing)

func (o dialOption) configure(d *dialing) { o(d) }
func (o Option) configure(d *dialing)     { o.apply(&d.defaults) }

// apply lets a nil option stand for none.
func (o Option) apply(s *settings) {
	if o != nil {
		o(s)
	}
}

type dialing struct {
	defaults                        settings
	endpoints                       []string
	endpointsOnly                   bool
	clusterID                       string
	connectTimeout, failoverTimeout time.Duration
	tls                             func() (*certificates, error)
	token                           func(context.Context) (string, error)
	tokenMayComeLater               bool // True if [New] needs no token yet.
	logger                          *slog.Logger
}

// EndpointsOnly dials no other node than the endpoints. Use it behind a load balancer.
func EndpointsOnly() ConnectOption { return dialOption(func(d *dialing) { d.endpointsOnly = true }) }

// ClusterID refuses the nodes of any other cluster. Without it, the client stays with the first cluster that answers.
func ClusterID(id string) ConnectOption { return dialOption(func(d *dialing) { d.clusterID = id }) }

// ConnectTimeout bounds the wait for a connection. The default is 3 seconds.
func ConnectTimeout(timeout time.Duration) ConnectOption {
	return dialOption(func(d *dialing) { d.connectTimeout = timeout })
}

// FailoverTimeout sets how long a node may answer no call at all before a waiting call goes to another node. The
// default is 500 ms.
func FailoverTimeout(timeout time.Duration) ConnectOption {
	return dialOption(func(d *dialing) { d.failoverTimeout = timeout })
}

// Logger gets a warning when a node is out of reach, a watch fails or a lock is lost, and a line when a node is back.
// The lines name addresses and buckets, but no key, value or token. The default is [slog.Default].
//
// The handler gets one line after another in a goroutine of its own, so it may block, and use or close the client.
func Logger(logger *slog.Logger) ConnectOption {
	return dialOption(func(d *dialing) { d.logger = logger })
}
