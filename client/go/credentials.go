package henge

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
)

// Token authenticates the client to nodes that have an access file.
func Token(token string) ConnectOption {
	return TokenFunc(func(context.Context) (string, error) { return token, nil })
}

// TokenFile is like [TokenFunc], with a function that reads the file.
func TokenFile(path string) ConnectOption {
	return TokenFunc(func(context.Context) (string, error) {
		text, err := os.ReadFile(path)
		return string(text), err
	})
}

// TokenFunc is like [Token], for a token that may change. The client calls the function for each connection, and after
// a node has denied a call. If the function fails then, the client keeps the last token. Several goroutines may call it
// at once, and it must return when its context ends.
func TokenFunc(token func(context.Context) (string, error)) ConnectOption {
	return dialOption(func(d *dialing) { d.token = token })
}

// TLS encrypts the connections.
func TLS(config *tls.Config) ConnectOption {
	return dialOption(func(d *dialing) {
		d.tls = func() (*certificates, error) { return &certificates{config: config}, nil }
	})
}

// TLSPEM is like [TLS], with the PEM texts of `henge pki`. A client with a token leaves the certificate and its key
// empty.
func TLSPEM(ca, certificate, key []byte) ConnectOption {
	if len(certificate)+len(key) == 0 {
		certificate, key = nil, nil
	}
	parsed, err := parseCertificates(ca, certificate, key)
	if err != nil {
		err = invalid("the PEM texts are not usable: give the authority, and a certificate with its key or neither").
			because(err)
	}
	return dialOption(func(d *dialing) { d.tls = func() (*certificates, error) { return parsed, err } })
}

// TLSFiles is like [TLSPEM], with the names of files. They are read again as often as the function of [TokenFunc] is
// called. A client with a token leaves the certificate and its key empty.
func TLSFiles(ca, certificate, key string) ConnectOption {
	load := func() (*certificates, error) {
		authority, err := os.ReadFile(ca)
		if err != nil || !x509.NewCertPool().AppendCertsFromPEM(authority) {
			return nil, invalid("%q is no readable certificate in PEM format: name the file of the authority", ca).because(err)
		}
		if certificate == "" && key == "" {
			return parseCertificates(authority, nil, nil)
		}
		own, ownErr := os.ReadFile(certificate)
		secret, secretErr := os.ReadFile(key)
		parsed, err := parseCertificates(authority, own, secret)
		if err = cmp.Or(ownErr, secretErr, err); err != nil {
			return nil, invalid("%q and %q are no certificate and its key: name both, or neither",
				certificate, key).because(err)
		}
		return parsed, nil
	}
	return dialOption(func(d *dialing) { d.tls = load })
}

type certificates struct {
	config *tls.Config
	text   string // The public part of what the configuration was made from, to tell whether that has changed.
}

func parseCertificates(ca, certificate, key []byte) (*certificates, error) {
	config := &tls.Config{RootCAs: x509.NewCertPool()}
	if !config.RootCAs.AppendCertsFromPEM(ca) {
		return nil, errors.New("the authority has no certificate")
	}
	if certificate != nil || key != nil {
		pair, err := tls.X509KeyPair(certificate, key)
		if err != nil {
			return nil, err
		}
		config.Certificates = []tls.Certificate{pair}
	}
	return &certificates{config, string(slices.Concat(ca, certificate))}, nil
}

// secrets are the credentials of one connection.
type secrets struct {
	token      string
	tls        *certificates // Nil for a connection in plain text.
	unreadable error         // Why the token or the certificates are those of an earlier reading.
}

var tokenForm = regexp.MustCompile(`^[!-~]+$`)

// readSecrets reads the credentials. Those that can't be read keep their last value.
func (c *cluster) readSecrets(ctx context.Context) secrets {
	var read secrets
	if c.tls != nil {
		read.tls, read.unreadable = c.tls()
	}
	if c.token != nil {
		ctx, cancel := context.WithTimeout(ctx, c.connectTimeout)
		defer cancel()
		text, err := c.token(ctx)
		if token := strings.TrimSpace(strings.TrimPrefix(text, "\ufeff")); err == nil && tokenForm.MatchString(token) {
			read.token = token
		} else if read.unreadable == nil {
			read.unreadable = invalid("there is no token: give one word, as `henge access token` writes it").because(err)
		}
	}
	c.mutex.Lock()
	defer c.mutex.Unlock()
	read.token, read.tls = cmp.Or(read.token, c.lastSecrets.token), cmp.Or(read.tls, c.lastSecrets.tls)
	c.lastSecrets = read
	return read
}

func (s secrets) equals(other secrets) bool {
	return s.token == other.token && (s.tls == nil || s.tls.text == other.tls.text)
}

// remark returns what the message of a failure must add about these credentials.
func (s secrets) remark() string {
	if s.unreadable == nil {
		return ""
	}
	return "; the client uses its earlier credentials, because it can't read the present ones (" +
		s.unreadable.Error() + ")"
}

func (s secrets) transport() credentials.TransportCredentials {
	if s.tls == nil {
		return insecure.NewCredentials()
	}
	return credentials.NewTLS(s.tls.config)
}

func (s secrets) metadata() metadata.MD {
	if s.token == "" {
		return metadata.MD{}
	}
	return metadata.Pairs("authorization", "Bearer "+s.token)
}

// A review finds out whether other credentials would help the calls that a node has denied. They all share it.
type review struct {
	done    chan struct{}
	isFinal bool
	remark  string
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
			return &failure{cause: denial.cause, code: denial.code, message: denial.message + r.remark}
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
	if present := n.cluster.readSecrets(ctx); present.equals(old.secrets) {
		r.isFinal, r.remark = true, present.remark()
		return old
	}
	next, why := n.dial(ctx)
	if next == nil {
		r.isFinal, r.remark = why.isDenial(), "; the client's new credentials are denied too: "+why.message
		return old
	}
	n.publish(next, nil)
	old.drain()
	return next
}
