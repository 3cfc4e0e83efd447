package henge

import (
	"regexp"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

var meanings = []struct {
	words   *regexp.Regexp
	meaning string
}{
	{regexp.MustCompile(`connection refused`), "connection refused: is henged running there?"},
	{regexp.MustCompile(`(?i)deadline exceeded`), "no answer in time"},
	{regexp.MustCompile(`dial tcp: lookup`), "the name of the host is not known: check the endpoints"},
	{regexp.MustCompile(`.*x509: (.*?)"?$`), "TLS doesn't trust its certificate, so check the authority: $1"},
	{regexp.MustCompile(`handshake failed`),
		"the TLS handshake has failed: does the node use TLS, and trust this client?"},
	{regexp.MustCompile(`server preface|failed to write (client preface|initial)`),
		"it closed the connection at once: is this its client port, and does it need TLS with a certificate?"},
}

// failureOf converts a gRPC error into a failure with a message in plain words.
func (l *link) failureOf(err error) *failure {
	end := status.Convert(err)
	why := &failure{cause: lost, code: end.Code(), message: end.Message()}
	switch why.code {
	case codes.Unimplemented:
		why.cause, why.message = refused, "it doesn't know this call: is this the client port of a current henged?"
	case codes.Unauthenticated, codes.PermissionDenied:
		why.cause = refused
	case codes.ResourceExhausted:
		// gRPC has refused a message for its size, and would do so again. A node before release 0.7 sends at most 64 MiB.
		if strings.Contains(why.message, "larger than max") {
			why.code, why.message = codes.OutOfRange, "the reply is too large, so ask for less at once: "+why.message
		}
	case codes.DeadlineExceeded:
		why.cause, why.message = silent, "no answer in time"
	case codes.Unavailable, codes.Canceled, codes.Unknown, codes.Internal: // These all stand for a broken connection.
		why.code = codes.Unavailable
		for _, one := range meanings {
			if match := one.words.FindStringSubmatchIndex(why.message); match != nil {
				why.message = string(one.words.ExpandString(nil, one.meaning, why.message, match))
				break
			}
		}
	}
	why.message = l.address + ": " + why.message
	return why
}
