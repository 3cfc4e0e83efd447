package henge

import (
	"context"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"

	"henge/internal/pb"
)

const (
	// A node takes requests of this size. gRPC's error for a larger one looks like a lost reply.
	requestBytesMax = 10 << 20
	// The most bytes that the fields of an attempt add to the request.
	attemptBytesMax = 16
)

// A CommandError is the answer of a Redis command that has failed, such as WRONGTYPE.
type CommandError string

func (e CommandError) Error() string { return string(e) }

// Execute runs one Redis command that doesn't block, in a typed or linearizable bucket. The result is nil, a string, an
// int64 or a []any. A map becomes a []any in which names and values alternate.
//
// If a reply is lost, a read command runs again. Any other command fails with [ErrOutcomeUnknown], and
// waits for a silent node until its time is over.
func (c *Client) Execute(ctx context.Context, words []string, options ...Option) (any, error) {
	c = c.With(options...)
	return perform(ctx, c, "execute", func() (any, error) { return c.execute(ctx, words) })
}

func (c *Client) execute(ctx context.Context, words []string) (any, error) {
	commands, way := []*pb.ExecuteRequest_Command{{}}, route{bucket: c.bucket, traffic: pinned}
	for _, word := range words {
		commands[0].Words = append(commands[0].Words, []byte(word))
	}
	size := proto.Size(&pb.ExecuteRequest{Bucket: c.bucketName(), Commands: commands}) + attemptBytesMax
	if err := c.check(); err != nil {
		return nil, err
	} else if len(words) == 0 {
		return nil, invalid("the command has 0 words: give its name and its arguments")
	} else if size > requestBytesMax {
		return nil, invalid("the command has %d bytes, and a node takes at most 10 MiB: split it", size)
	} else if c.sites != 0 {
		return nil, invalid("Execute can't wait for other sites: give it Sites(0), or use WAITSITES on a Redis port")
	} else if len(words) > 1 {
		// Most commands name their key first, and a wrong guess only makes the node forward the command.
		way.key = words[1]
	}
	reply, err := command{c, way, commands, size, c.term(ctx)}.send(ctx, nil)
	if err != nil {
		return nil, err
	}
	result := valueOf(reply.Results[0])
	if failed, ok := result.(CommandError); ok {
		return nil, failed
	}
	return result, nil
}

// A command is the request of one call of Execute.
type command struct {
	client *Client
	route  route
	words  []*pb.ExecuteRequest_Command
	size   int
	term   term
}

// send asks one node after another. If an earlier attempt is unanswered, the nodes run only a command that reads.
func (m command) send(ctx context.Context, unanswered *failure) (reply *pb.ExecuteReply, err error) {
	c := m.client
	a := attempts{ctx: ctx, cluster: c.cluster, term: m.term, isCommand: true, slow: oneIf(unanswered != nil)}
	err = a.run(m.route, func(to choice, now time.Time) (*failure, error) {
		ask := func(request *pb.ExecuteRequest, size int, limit time.Duration) (why *failure) {
			call := single[*pb.ExecuteReply]{limit: limit, bytes: size,
				invoke: func(ctx context.Context, budgetUs uint64) (*pb.ExecuteReply, error) {
					request.BudgetUs = budgetUs
					return to.kv.Execute(ctx, request)
				}}
			// Only this node can tell the result of a command that writes, but any can answer one that reads.
			if len(request.Commands) > 0 && !request.Retry {
				call.elsewhere = func(ctx context.Context) (*pb.ExecuteReply, error) { return m.send(ctx, to.move()) }
			}
			reply, why = call.send(&a, to)
			return why
		}
		// Probe a node that is suspected to be down first, because a write that got no answer would have an unknown
		// outcome.
		if to.isTrial && to.hasOthers {
			if why := ask(&pb.ExecuteRequest{}, 0, to.patience(c.cluster.failoverTimeout)); why != nil {
				return why, nil
			}
		}
		request := &pb.ExecuteRequest{Bucket: c.bucketName(), Commands: m.words, Retry: unanswered != nil}
		if why := ask(request, m.size, time.Until(a.deadline)); why != nil {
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
	return reply, err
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
