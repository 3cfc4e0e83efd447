package henge

import (
	"cmp"
	"context"
	"strings"
	"time"
	"unicode/utf8"

	"google.golang.org/grpc/codes"

	"henge/internal/pb"
)

// A BucketConfig describes a new bucket. Its zero value is a versioned bucket with siblings. The node checks the
// fields, which mean what the flags of `henge bucket create` do.
type BucketConfig struct {
	Kind                    string        // "versioned", "linearizable", "typed" or "cache".
	Conflict                string        // Of a versioned bucket: "siblings" or "lww".
	Mode                    string        // "sloppy" or "strict". Empty is the default of the kind.
	Placement               string        // Of a typed bucket: "together" or "spread".
	ReadQuorum, WriteQuorum uint32        // 0 is a majority.
	TTL                     time.Duration // How long a value lasts that is written without a TTL; 0 is forever.
	MaxMemoryBytes          uint64        // Of a cache, on each node.
	Eviction                string        // Of a cache: a policy of Redis, such as "allkeys-lru".
}

// CreateBucket creates a bucket, which this client can use at once. The error is [ErrBucketExists] if the name is
// taken, whatever the settings of that bucket are. It is also [ErrOutcomeUnknown] if an attempt of this call, whose
// reply was lost, may have taken the name.
func (c *Client) CreateBucket(ctx context.Context, name string, config BucketConfig, options ...Option) error {
	c = c.With(options...).With(Bucket(name))
	_, err := perform(ctx, c, "create_bucket", func() (none struct{}, err error) {
		if err := cmp.Or(c.check(), config.check()); err != nil {
			return none, err
		}
		return none, c.createBucket(ctx, config.request(name))
	})
	return err
}

func (b BucketConfig) check() error {
	if b.TTL < 0 {
		return invalid("the bucket's TTL is %v: give no negative time", b.TTL)
	} else if !utf8.ValidString(strings.Join([]string{b.Kind, b.Conflict, b.Mode, b.Placement, b.Eviction}, " ")) {
		return invalid("a setting of the bucket is not UTF-8: give one of the words that BucketConfig lists")
	}
	return nil
}

func (b BucketConfig) request(name string) *pb.ChangeBucketRequest {
	m := &pb.ChangeBucketRequest{Action: pb.BucketAction_BUCKET_ACTION_CREATE, Name: name, Kind: b.Kind,
		Conflict: b.Conflict, Mode: b.Mode, Placement: b.Placement, Eviction: b.Eviction,
		ReadQuorum: unlessZero(b.ReadQuorum), WriteQuorum: unlessZero(b.WriteQuorum),
		TtlMs: unlessZero(*milliseconds(b.TTL)), MaxMemoryBytes: unlessZero(b.MaxMemoryBytes)}
	if b.Kind != "" && b.Kind != "versioned" {
		m.Conflict = cmp.Or(b.Conflict, "none")
	}
	return m
}

func unlessZero[T uint32 | uint64](number T) *T {
	if number == 0 {
		return nil
	}
	return &number
}

func (c *Client) createBucket(ctx context.Context, request *pb.ChangeBucketRequest) error {
	a := attempts{ctx: ctx, cluster: c.cluster, term: c.term(ctx)}
	return a.run(route{traffic: pinned}, func(to choice, now time.Time) (*failure, error) {
		reply, why := single[*pb.ChangeBucketReply]{limit: a.deadline.Sub(now),
			invoke: func(ctx context.Context, _ uint64) (*pb.ChangeBucketReply, error) {
				reply, err := to.admin.ChangeBucket(ctx, request)
				if code := codes.Code(reply.GetCode()); err == nil && (code == codes.OK || code == codes.AlreadyExists) {
					to.noteVersion(reply.StateVersion)
					to.fetchRing(ringTimeout) // If this fetch fails, the next reply triggers another.
				}
				return reply, err
			}}.send(&a, to)
		if why == nil {
			code := codes.Code(reply.Code)
			switch {
			case code == codes.OK:
				return nil, nil
			case code == codes.AlreadyExists:
				return nil, a.conclude(&Error{Code: code, Message: reply.Message, cause: ErrBucketExists})
			case isTransient(code) || code == codes.Unknown: // The members may still agree on the change.
				why = &failure{cause: failed, code: code, message: reply.Message, retryAfter: busyPause}
			default:
				why = refusal(code, reply.Message)
			}
		}
		if why.mayHaveRun() {
			a.doubt = why.message
		}
		return why, nil
	})
}
