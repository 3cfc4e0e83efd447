package henge

import (
	"cmp"
	"context"
	"time"

	"google.golang.org/grpc/codes"

	"henge/internal/pb"
)

const commandBytesMax = 8<<20 - 64<<10 // A node takes 8 MiB. The rest is left for the request's other fields.

// A CommandError is the answer of a Redis command that has failed, such as WRONGTYPE.
type CommandError string

func (e CommandError) Error() string { return string(e) }

// Execute runs one Redis command that doesn't block, in a typed or linearizable bucket. The result is nil, a string, an
// int64 or a []any. A map becomes a []any in which names and values alternate.
//
// If a reply is lost, a read command runs again. Any other command fails with [ErrOutcomeUnknown].
func (c *Client) Execute(ctx context.Context, words []string, options ...Option) (any, error) {
	c = c.With(options...)
	command, way, size := &pb.ExecuteRequest_Command{}, route{bucket: c.bucket, traffic: pinned}, 0
	for _, word := range words {
		command.Words, size = append(command.Words, []byte(word)), size+len(word)
	}
	if err := c.check(); err != nil {
		return nil, err
	} else if len(words) == 0 || size > commandBytesMax {
		return nil, invalid("the command has %d words of %d bytes: give a name, and at most %d bytes",
			len(words), size, commandBytesMax)
	} else if c.sites != 0 {
		return nil, invalid("Execute can't wait for other sites: give it Sites(0), or use WAITSITES on a Redis port")
	} else if len(words) > 1 {
		// Most commands name their key first, and a wrong guess only makes the node forward the command.
		way.key = words[1]
	}
	request := &pb.ExecuteRequest{Bucket: cmp.Or(c.bucket, defaultBucket), Commands: []*pb.ExecuteRequest_Command{command}}
	var reply *pb.ExecuteReply
	var unanswered *failure
	a := attempts{ctx: ctx, cluster: c.cluster, deadline: c.deadline(ctx)}
	err := a.run(way, func(to choice, now time.Time) (*failure, error) {
		ask := func(request *pb.ExecuteRequest, limit time.Duration) *failure {
			return to.call(ctx, limit, func(ctx context.Context) (err error) {
				reply, err = to.kv.Execute(ctx, request)
				return err
			})
		}
		// Probe a node that is suspected to be down first, because a write that got no answer would have an unknown
		// outcome.
		if to.isTrial && to.hasOthers {
			if why := ask(&pb.ExecuteRequest{}, to.patience(c.cluster.failoverTimeout)); why != nil {
				return why, nil
			}
		}
		request.Retry, request.BudgetUs = unanswered != nil, budgetUs(time.Until(a.deadline), to.roundTrip)
		if why := ask(request, time.Until(a.deadline)); why != nil {
			if why.mayHaveRun() {
				unanswered, a.doubt = why, why.message
			}
			return why, nil
		}
		to.noteVersion(reply.StateVersion)
		switch code := codes.Code(reply.Code); {
		case code == codes.OK && len(reply.Results) > 0:
			return nil, nil
		case code == codes.Aborted && unanswered != nil: // The node refuses to repeat a command that writes.
			return nil, a.giveUp(unanswered)
		case reply.Outcome != pb.Outcome_OUTCOME_NOT_APPLIED:
			return nil, unknown(code, "%s", reply.Message)
		default:
			return refusal(c.cluster.codeOfRefusal(code, reply.StateVersion), reply.Message), nil
		}
	})
	if err != nil {
		return nil, err
	}
	result := valueOf(reply.Results[0])
	if failed, ok := result.(CommandError); ok {
		return nil, failed
	}
	return result, nil
}

func valueOf(value *pb.CommandValue) any {
	switch value.Kind {
	case pb.CommandValue_KIND_NULL:
		return nil
	case pb.CommandValue_KIND_ERROR:
		return CommandError(value.Text)
	case pb.CommandValue_KIND_INTEGER, pb.CommandValue_KIND_BOOLEAN:
		return value.Integer
	case pb.CommandValue_KIND_ARRAY, pb.CommandValue_KIND_MAP:
		elements := make([]any, len(value.Elements))
		for i, element := range value.Elements {
			elements[i] = valueOf(element)
		}
		return elements
	}
	return string(value.Text)
}
