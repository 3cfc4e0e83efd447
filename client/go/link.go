package henge

import (
	"context"
	"fmt"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"henge/internal/pb"
)

const (
	frameRequestsMax = 1024
	frameBytes       = 1 << 20 // A frame ends with the request that takes it past this size.
	messageBytesMax  = 64 << 20
	// A fixed flow control window. To size the window itself, gRPC would send a ping after nearly each frame.
	windowBytes     = 4 << 20
	pingInterval    = 20 * time.Second
	ringTimeout     = 2 * time.Second
	clockDriftParts = 2000 // The node's clock may run slower than ours by one part in this many.
)

// A link is one connection to a node, with its stream of requests.
type link struct {
	cluster    *cluster
	address    string
	health     health
	connection *grpc.ClientConn
	kv         pb.KvClient
	metadata   metadata.MD
	opened     time.Time
	clockBase  atomic.Int64 // A lower bound for the node's clock at the time in the field `opened`, in microseconds.
	lastID     atomic.Uint64
	inFlight   atomic.Int64
	hasQueued  chan struct{}
	isBehind   chan struct{} // Signals that the node has a newer ring.

	mutex   sync.Mutex
	waiting map[uint64]*pending
	queue   []*pending
	ended   *failure
}

// A pending is a request that waits for its reply. If the link ends first, nil is delivered in place of the reply.
type pending struct {
	id    uint64
	data  []byte // The encoded request, or nil once it was sent or withdrawn.
	reply chan *pb.Reply
}

// run connects, calls ready, and delivers replies until the stream ends. It returns why the link has ended.
func (l *link) run(ctx context.Context, ready func()) *failure {
	transport, pairs, err := l.cluster.secrets()
	if err == nil {
		l.connection, err = grpc.NewClient("passthrough:///"+l.address, grpc.WithTransportCredentials(transport),
			grpc.WithNoProxy(), grpc.WithDisableRetry(),
			grpc.WithStaticStreamWindowSize(windowBytes), grpc.WithStaticConnWindowSize(windowBytes),
			grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(messageBytesMax)),
			grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: pingInterval, Timeout: pingInterval}))
	}
	if err != nil {
		return &failure{cause: unsent, code: codes.InvalidArgument, message: fmt.Sprintf("%s: %v", l.address, err)}
	}
	var helpers sync.WaitGroup
	defer helpers.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	l.kv, l.metadata = pb.NewKvClient(l.connection), metadata.Pairs(pairs...)
	l.waiting, l.hasQueued, l.isBehind = map[uint64]*pending{}, make(chan struct{}, 1), make(chan struct{}, 1)
	if why := l.fetchRing(ctx, l.cluster.connectTimeout); why != nil {
		return why
	}
	l.metadata.Set("henge-cluster", l.cluster.ring.Load().Cluster)
	l.opened = time.Now()
	patience := time.AfterFunc(l.cluster.connectTimeout, cancel)
	defer patience.Stop()
	stream, err := l.kv.Session(l.outgoing(ctx))
	if err != nil {
		return l.failureOf(err)
	}
	// The node's greeting, the header of the stream, carries the node's clock. If the clock is missing, the stream has
	// failed, and Recv returns the reason.
	greeting, _ := stream.Header()
	clock, err := strconv.ParseInt(strings.Join(greeting.Get("henge-time-us"), ""), 10, 64)
	if err == nil && patience.Stop() {
		l.health.greeting = time.Since(l.opened)
		l.clockBase.Store(clock - l.elapsedUs(time.Now()))
		helpers.Go(func() { l.write(ctx, stream) })
		helpers.Go(func() { l.followRing(ctx) })
		ready()
	}
	why := l.failureOf(l.read(stream))
	why.cause, why.code = lost, codes.Unavailable
	return why
}

func (l *link) outgoing(ctx context.Context) context.Context {
	return metadata.NewOutgoingContext(ctx, l.metadata)
}

func (l *link) fetchRing(ctx context.Context, timeout time.Duration) *failure {
	ctx, cancel := context.WithTimeout(l.outgoing(ctx), timeout)
	defer cancel()
	reply, err := pb.NewAdminClient(l.connection).GetRing(ctx, &pb.RingRequest{})
	if err != nil {
		return l.failureOf(err)
	}
	if ours := l.cluster.install(reply); ours != reply.Cluster {
		return &failure{cause: foreign, code: codes.FailedPrecondition, message: fmt.Sprintf(
			"%s belongs to cluster %s, and this client works with %s: check the endpoints", l.address, reply.Cluster, ours)}
	}
	return nil
}

func (l *link) noteVersion(version uint64) {
	if version > l.cluster.ring.Load().Version {
		raise(&l.cluster.newestVersion, version)
		signal(l.isBehind)
	}
}

func (l *link) followRing(ctx context.Context) {
	for awaits(ctx, l.isBehind) {
		if l.cluster.newestVersion.Load() > l.cluster.ring.Load().Version {
			l.fetchRing(ctx, ringTimeout) // If this fetch fails, the next reply triggers another.
		}
	}
}

func awaits(ctx context.Context, wake <-chan struct{}) bool {
	select {
	case <-wake:
		return true
	case <-ctx.Done():
		return false
	}
}

// elapsedUs returns a lower bound for the time that has passed on the node's clock since the stream was opened.
func (l *link) elapsedUs(at time.Time) int64 {
	elapsed := at.Sub(l.opened).Microseconds()
	return elapsed - elapsed/clockDriftParts
}

// nodeTimeUs returns a lower bound for the node's clock at the moment when our clock shows at.
func (l *link) nodeTimeUs(at time.Time) uint64 {
	return uint64(max(l.clockBase.Load()+l.elapsedUs(at), 1))
}

func (l *link) read(stream pb.Kv_SessionClient) error {
	for {
		frame, err := stream.Recv()
		if err != nil {
			return err
		}
		l.clockBase.Store(max(l.clockBase.Load(), int64(frame.TimeUs)-l.elapsedUs(time.Now())))
		l.noteVersion(frame.StateVersion)
		l.mutex.Lock()
		for _, reply := range frame.Replies {
			if p := l.waiting[reply.Id]; p != nil {
				delete(l.waiting, reply.Id)
				p.reply <- reply
			}
		}
		l.mutex.Unlock()
	}
}

// write sends the queued requests until the link ends. Each request is already encoded as a frame. write concatenates
// these frames, which Protobuf parses as one.
func (l *link) write(ctx context.Context, stream pb.Kv_SessionClient) {
	var data []byte
	for awaits(ctx, l.hasQueued) {
		runtime.Gosched() // Yield, so that callers that are about to send get into the same frame.
		data = data[:0]
		l.mutex.Lock()
		taken := 0
		for ; taken < min(len(l.queue), frameRequestsMax) && len(data) < frameBytes; taken++ {
			data = append(data, l.queue[taken].data...)
			l.queue[taken].data = nil
		}
		left := copy(l.queue, l.queue[taken:])
		clear(l.queue[left:])
		if l.queue = l.queue[:left]; left > 0 {
			signal(l.hasQueued)
		}
		l.mutex.Unlock()
		frame := &pb.ClientFrame{}
		frame.ProtoReflect().SetUnknown(data)
		if len(data) > 0 && stream.Send(frame) != nil {
			return // The read loop receives the stream's error.
		}
	}
}

// send queues an encoded copy of the request, so the caller may reuse the request's bytes whenever the call ends. The
// caller must call forget afterwards.
func (l *link) send(request *pb.Request) (*pending, error) {
	request.Id = l.lastID.Add(1)
	data, err := proto.Marshal(&pb.ClientFrame{Requests: []*pb.Request{request}})
	if err != nil {
		return nil, invalid("the request can't be encoded: check its arguments").because(err)
	}
	p := &pending{request.Id, data, make(chan *pb.Reply, 1)}
	l.inFlight.Add(1)
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if l.ended != nil {
		p.reply <- nil
		return p, nil
	}
	l.waiting[p.id], l.queue = p, append(l.queue, p)
	if len(l.queue) == 1 {
		signal(l.hasQueued)
	}
	return p, nil
}

// forget withdraws the request if it is still queued. It returns whether the request was sent. If the request is
// unanswered and the link has ended, it also returns why the link has ended.
func (l *link) forget(p *pending, isAnswered bool) (hasLeft bool, ended *failure) {
	if l.inFlight.Add(-1); isAnswered {
		return true, nil
	}
	l.mutex.Lock()
	defer l.mutex.Unlock()
	delete(l.waiting, p.id)
	hasLeft, p.data = p.data == nil, nil
	return hasLeft, l.ended
}

// end fails the pending requests, and only then closes the connection, because closing may take a while.
func (l *link) end(why *failure) {
	l.mutex.Lock()
	for _, p := range l.waiting {
		p.reply <- nil
	}
	l.ended, l.waiting, l.queue = why, nil, nil
	l.mutex.Unlock()
	if l.connection != nil {
		l.connection.Close()
	}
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
