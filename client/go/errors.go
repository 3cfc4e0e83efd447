package henge

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// Each [*Error] matches exactly one of these two errors under [errors.Is].
var (
	ErrNotApplied     = errors.New("henge: the call has changed nothing, and never will")
	ErrOutcomeUnknown = errors.New("henge: the write may have taken effect, or may yet")
)

// Test for these errors with [errors.Is] to learn why a call was not applied.
var (
	ErrUnavailable     = errors.New("henge: the cluster could not serve the call in time, or has no room")
	ErrInvalidArgument = errors.New("henge: an argument is out of range, or doesn't fit the bucket")
	ErrNotFound        = errors.New("henge: there is no such bucket, or no value to touch")
	ErrAccessDenied    = errors.New("henge: the nodes don't know this client, or it lacks the role")
	ErrConditionFailed = errors.New("henge: the key has changed")
	ErrBucketExists    = errors.New("henge: a bucket of this name exists")
	ErrLockHeld        = errors.New("another client has the lock")
	ErrClosed          = errors.New("the client is closed: make a new one")
)

var (
	// ErrConflict says that one value was asked for, and the key has several.
	ErrConflict = errors.New("henge: the key has concurrent values")
	// ErrLockLost says that a lock has ended before its release. Another client may have held the lock meanwhile.
	ErrLockLost = errors.New("henge: the lock is lost")
)

// An Error is the failure of a call.
type Error struct {
	Code    codes.Code // docs/reference/errors.md explains each code.
	Message string
	Unknown bool // True if the write may have taken effect, or may yet.

	// Value and Version hold the key's current state after a failed condition in a linearizable bucket.
	Value   []byte
	Version uint64

	cause      error
	failedItem int // Counted from 1; 0 stands for none.
}

// FailedItem returns the index of the item for which [Client.Transact] was refused, if a single item was the reason.
func (e *Error) FailedItem() (index int, ok bool) { return e.failedItem - 1, e.failedItem > 0 }

func (e *Error) Error() string { return "henge: " + e.Message }

// Unwrap returns the underlying cause, such as the cause of the call's cancelled context.
func (e *Error) Unwrap() error { return e.cause }

// Is matches the errors of this package, and those of package context.
func (e *Error) Is(target error) bool {
	switch target {
	case ErrOutcomeUnknown:
		return e.Unknown
	case ErrNotApplied:
		return !e.Unknown
	case context.DeadlineExceeded:
		return e.Code == codes.DeadlineExceeded
	case context.Canceled:
		return e.Code == codes.Canceled && e.cause != ErrClosed
	}
	return !e.Unknown && target == reasons[e.Code]
}

var reasons = map[codes.Code]error{
	codes.Unavailable: ErrUnavailable, codes.DeadlineExceeded: ErrUnavailable, codes.ResourceExhausted: ErrUnavailable,
	codes.InvalidArgument: ErrInvalidArgument, codes.OutOfRange: ErrInvalidArgument, codes.NotFound: ErrNotFound,
	codes.PermissionDenied: ErrAccessDenied, codes.Unauthenticated: ErrAccessDenied, codes.Aborted: ErrConditionFailed,
}

// isTransient reports whether a call that failed with this code may succeed a moment later.
func isTransient(code codes.Code) bool { return reasons[code] == ErrUnavailable }

func (e *Error) because(cause error) *Error {
	if e.cause = cause; cause != nil {
		e.Message += fmt.Sprintf(" (%v)", cause)
	}
	return e
}

func notApplied(code codes.Code, format string, values ...any) *Error {
	return &Error{Code: code, Message: fmt.Sprintf(format, values...)}
}

func closedError() *Error {
	return &Error{Code: codes.Canceled, Message: ErrClosed.Error(), cause: ErrClosed}
}

func unknown(code codes.Code, format string, values ...any) *Error {
	return &Error{Code: code, Message: fmt.Sprintf(format, values...), Unknown: true}
}

func invalid(format string, values ...any) *Error {
	return notApplied(codes.InvalidArgument, format, values...)
}

// refusalOf returns the code of an error that means "not applied". It returns OK for any other error, and for nil.
func refusalOf(err error) codes.Code {
	if failed, ok := err.(*Error); ok && !failed.Unknown {
		return failed.Code
	}
	return codes.OK
}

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
