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
	"sync"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
)

const (
	tokenPatience = time.Second // After this time the client goes on with its last token.
	// The token's function isn't called while so many of its calls have not returned. Each of them holds a goroutine.
	tokenCallsMax = 256
)

// Token authenticates the client to nodes that have an access file.
func Token(token string) ConnectOption {
	return tokenOption(false, func(context.Context) (string, error) { return token, nil })
}

// TokenFile is like [TokenFunc], with a function that reads the file. [New] too fails if it can't read the file.
func TokenFile(path string) ConnectOption {
	return tokenOption(false, func(context.Context) (string, error) {
		text, err := os.ReadFile(path)
		return string(text), err
	})
}

// TokenFunc is like [Token], for a token that may change. The client calls the function for each connection, and after
// a node has denied a call. If the function fails then, or takes over a second, the client goes on with the last token
// that it has returned. [Connect] fails without a first token, but [New] doesn't wait for one. Several goroutines may
// call the function at once, and it should return when its context ends, which is after the [ConnectTimeout].
func TokenFunc(token func(context.Context) (string, error)) ConnectOption {
	return tokenOption(true, token)
}

func tokenOption(mayComeLater bool, token func(context.Context) (string, error)) ConnectOption {
	return dialOption(func(d *dialing) { d.token, d.tokenMayComeLater = token, mayComeLater })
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

// lastSecrets are the newest credentials that the client has been able to read.
type lastSecrets struct {
	mutex      sync.Mutex
	tls        *certificates
	token      string
	tokenAsked time.Time // When the call began that has returned the token.
	tokenCalls int       // The calls of the token's function that have not returned.
}

// readSecrets reads the credentials. Those that can't be read keep their last value.
func (c *cluster) readSecrets(ctx context.Context, patience time.Duration) secrets {
	unreadable := cmp.Or(c.readCertificates(), c.readToken(ctx, patience))
	last := &c.lastSecrets
	last.mutex.Lock()
	defer last.mutex.Unlock()
	return secrets{last.token, last.tls, unreadable}
}

func (c *cluster) readCertificates() error {
	if c.tls == nil {
		return nil
	}
	last := &c.lastSecrets
	last.mutex.Lock()
	defer last.mutex.Unlock()
	read, err := c.tls()
	last.tls = cmp.Or(read, last.tls)
	return err
}

// readToken waits only so long for the token's function. A token that comes later still serves the next connection.
func (c *cluster) readToken(ctx context.Context, patience time.Duration) error {
	if c.token == nil {
		return nil
	}
	ended := make(chan error, 1)
	go func() { ended <- c.callTokenFunc() }() // A close doesn't wait for it, since the function may hang.
	select {
	case err := <-ended:
		return err
	case <-time.After(patience):
		return notApplied(codes.Unavailable, "the token's function has given no answer within %v: check its source", patience)
	case <-ctx.Done():
		return cmp.Or(c.interruption(ctx),
			notApplied(codes.DeadlineExceeded, "the token's function has given no answer in time: check its source"))
	}
}

func (c *cluster) callTokenFunc() error {
	last, asked := &c.lastSecrets, time.Now()
	if !last.beginTokenCall() {
		return notApplied(codes.Unavailable, "the token's function hangs: make it return when its context ends")
	}
	ctx, cancel := context.WithTimeout(c.life, c.connectTimeout)
	defer cancel()
	text, err := c.token(ctx)
	last.mutex.Lock()
	defer last.mutex.Unlock()
	last.tokenCalls--
	token := strings.TrimSpace(strings.TrimPrefix(text, "\ufeff"))
	if err != nil || !tokenForm.MatchString(token) {
		return invalid("there is no token: give one word, as `henge access token` writes it").because(err)
	}
	if !asked.Before(last.tokenAsked) {
		last.token, last.tokenAsked = token, asked
	}
	return nil
}

func (s *lastSecrets) beginTokenCall() bool {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if s.tokenCalls >= tokenCallsMax {
		return false
	}
	s.tokenCalls++
	return true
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
