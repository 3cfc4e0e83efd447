package henge

import (
	"fmt"
	"slices"
	"time"

	"henge/internal/pb"
)

// Seen is the causal context of a read or a write: opaque bytes that say which values the caller has seen. It never
// expires, is valid only for its key, and works in the SDKs of all languages.
type Seen []byte

// seenNothing is the context that covers no version. Before cluster version 0.7 a node returns an empty one instead,
// with which a put of another SDK would replace all values.
const seenNothing = "\x00"

func (s Seen) coversNothing() bool { return len(s) == 0 || string(s) == seenNothing }

// Facts tell how the cluster has served a call. docs/reference/api.md explains the fields. No call returns nil
// Facts: they are all zero beside an error, and in a scan.
type Facts = pb.Facts

func orNoFacts(facts *Facts) *Facts {
	if facts == nil {
		return &Facts{}
	}
	return facts
}

// A State is what a key holds.
type State struct {
	Key     string
	Values  [][]byte // The values, newest first. Concurrent writes leave several, and an absent key has none.
	Version uint64   // In a linearizable bucket, each write to the key raises the version.
}

// Exists reports whether the key has a value.
func (s State) Exists() bool { return len(s.Values) > 0 }

// Value returns the key's only value, or nil for an absent key. The error is [ErrConflict] if the key has several.
func (s State) Value() ([]byte, error) {
	switch len(s.Values) {
	case 0:
		return nil, nil
	case 1:
		return s.Values[0], nil
	}
	return nil, fmt.Errorf("%w: %q has %d, so merge its Values, or give the call a Resolver",
		ErrConflict, s.Key, len(s.Values))
}

// A Read is the result of a get.
type Read struct {
	State
	Seen  Seen // Pass Seen to the write that replaces these values.
	Facts *Facts

	expiriesMs []int64
	nowMs      int64
}

// TTL returns the time that the key had left when it was read, by the cluster's clock, and whether it expires at all.
func (r Read) TTL() (left time.Duration, expires bool) {
	if r.lastExpiryMs() == 0 {
		return 0, false
	}
	return time.Duration(r.lastExpiryMs()-r.nowMs) * time.Millisecond, true
}

func (r Read) lastExpiryMs() int64 {
	if len(r.expiriesMs) == 0 || slices.Contains(r.expiriesMs, 0) {
		return 0
	}
	return slices.Max(r.expiriesMs)
}

func (r Read) only(index int) Read {
	r.Values = r.Values[index : index+1]
	if index < len(r.expiriesMs) {
		r.expiriesMs = r.expiriesMs[index : index+1]
	}
	return r
}

func (r Read) resolved(merge func([][]byte) ([]byte, error)) (Read, error) {
	if merge == nil || len(r.Values) < 2 {
		return r, nil
	}
	merged, err := merge(r.Values)
	if err != nil {
		return Read{}, err
	}
	r.Values, r.expiriesMs = [][]byte{merged}, []int64{r.lastExpiryMs()}
	return r, nil
}

func readOf(key string, reply *pb.Reply) Read {
	return Read{State{key, reply.Values, reply.Version}, reply.Context, orNoFacts(reply.Facts),
		reply.ExpiresAtMs, reply.NowMs}
}

// A Receipt is the result of a write that the quorum has on disk.
type Receipt struct {
	// Seen is the causal context for the next write. It covers this write, and no value that the caller has not read.
	Seen     Seen
	Siblings int // The number of values that the key has after the write.
	Version  uint64
	Facts    *Facts
	Attempts int // The number of attempts, or 0 if an update had nothing to write.
	// True if no owner was reachable, so the write replaced only the values on the nodes that stand in for the owners.
	Blind bool
}
