package henge

import (
	"crypto/tls"
	"crypto/x509"
	"os"
	"regexp"
	"strings"
	"time"

	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"

	"henge/internal/pb"
)

// An Option applies to one call. Given to [Connect] or [Client.With], it applies to all calls of the returned client.
type Option func(*settings)

type settings struct {
	bucket         string
	quorum, sites  int
	strict, hasTTL bool
	timeout, ttl   time.Duration
	resolver       func(values [][]byte) ([]byte, error)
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

func (s *settings) quorumField() *uint32 {
	if s.quorum == 0 {
		return nil
	}
	count := uint32(s.quorum)
	return &count
}

func (s *settings) mode() pb.QuorumMode {
	if s.strict {
		return pb.QuorumMode_QUORUM_MODE_STRICT
	}
	return pb.QuorumMode_QUORUM_MODE_SLOPPY
}

// A ConnectOption says how [Connect] reaches the nodes. Each [Option] is also a ConnectOption.
type ConnectOption interface{ configure(*dialing) }

type dialOption func(*dialing)

func (o dialOption) configure(d *dialing) { o(d) }
func (o Option) configure(d *dialing)     { o(&d.defaults) }

type dialing struct {
	defaults                        settings
	endpoints                       []string
	endpointsOnly                   bool
	clusterID                       string
	connectTimeout, failoverTimeout time.Duration
	tls                             func() (*tls.Config, error)
	token                           func() ([]byte, error)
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

// Token authenticates the client to nodes that have an access file.
func Token(token string) ConnectOption {
	return dialOption(func(d *dialing) { d.token = func() ([]byte, error) { return []byte(token), nil } })
}

// TokenFile is like [Token]. The file is read again for each connection.
func TokenFile(path string) ConnectOption {
	return dialOption(func(d *dialing) { d.token = func() ([]byte, error) { return os.ReadFile(path) } })
}

// TLS encrypts the connections.
func TLS(config *tls.Config) ConnectOption {
	return dialOption(func(d *dialing) { d.tls = func() (*tls.Config, error) { return config, nil } })
}

// TLSFiles is like [TLS], with the PEM files of `henge pki`. They are read again for each connection. A client with a
// token leaves the certificate and its key empty.
func TLSFiles(ca, certificate, key string) ConnectOption {
	load := func() (*tls.Config, error) {
		config := &tls.Config{RootCAs: x509.NewCertPool()}
		text, err := os.ReadFile(ca)
		if err != nil || !config.RootCAs.AppendCertsFromPEM(text) {
			return nil, invalid("%q is no readable certificate in PEM format: name the file of the authority", ca).because(err)
		}
		if certificate != "" || key != "" {
			pair, err := tls.LoadX509KeyPair(certificate, key)
			if err != nil {
				return nil, invalid("%q and %q are no certificate and its key: name both, or neither",
					certificate, key).because(err)
			}
			config.Certificates = []tls.Certificate{pair}
		}
		return config, nil
	}
	return dialOption(func(d *dialing) { d.tls = load })
}

var tokenForm = regexp.MustCompile(`^[!-~]+$`)

// secrets returns the credentials and the metadata for a new connection.
func (d *dialing) secrets() (transport credentials.TransportCredentials, pairs []string, err error) {
	transport = insecure.NewCredentials()
	if d.tls != nil {
		config, err := d.tls()
		if err != nil {
			return nil, nil, err
		}
		transport = credentials.NewTLS(config)
	}
	if d.token != nil {
		text, err := d.token()
		token := strings.TrimSpace(strings.TrimPrefix(string(text), "\ufeff"))
		if err != nil || !tokenForm.MatchString(token) {
			return nil, nil, invalid("there is no token: give one word, as `henge access token` writes it").because(err)
		}
		pairs = []string{"authorization", "Bearer " + token}
	}
	return transport, pairs, nil
}
