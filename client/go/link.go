package henge

import (
	"context"
	"fmt"
	"net"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/metadata"

	"henge/internal/pb"
)

const (
	replyBytesMax = 512 << 20 // The node bounds its replies. This only has to be above each such bound.
	// A fixed flow control window. To size the window itself, gRPC would send a ping after nearly each frame.
	windowBytes  = 4 << 20
	pingInterval = 20 * time.Second
	ringTimeout  = 2 * time.Second
	drainPoll    = 50 * time.Millisecond
)

// A link is one connection to a node. It carries the stream of requests (session.go), single calls (single.go), and
// the stream of watches (watch_stream.go). The goroutine that has got it from connect must close or drain it.
type link struct {
	cluster    *cluster
	address    string
	secrets    secrets
	health     health
	connection *grpc.ClientConn
	kv         pb.KvClient
	admin      pb.AdminClient
	life       context.Context // It has the metadata of all calls, and ends them when the link closes.
	cancel     context.CancelFunc
	endSession context.CancelFunc
	received   atomic.Int64 // The bytes that have come on the socket.
	singles    turns

	opened    time.Time
	clockBase atomic.Int64 // A lower bound for the node's clock at the time in the field `opened`, in microseconds.
	lastID    atomic.Uint64
	inFlight  atomic.Int64

	hasQueued   chan struct{}
	isBehind    chan struct{} // Signals that the node has a newer ring.
	expectsLife chan struct{} // Signals that lifeDue is no longer zero.
	isDenied    chan struct{} // Signals that the field `review` is set.
	retired     chan struct{} // Closed once the link takes no new calls.
	left        chan struct{} // Closed once the client has left the link for its silence.
	broken      chan struct{} // Closed once the stream of requests has failed.
	breakage    *failure      // Why it has failed. It is set before the channel is closed.

	mutex     sync.Mutex
	waiting   map[uint64]*pending
	queue     []*pending
	watches   *watchStream
	cancels   cancelQuota
	review    *review
	isRetired bool
	ended     *failure
	liveness
}

// connect returns a link that is ready for calls, and that lives at most as long as ctx. It gives up once the context
// `wanted` ends. Each link has its own gRPC connection, which starts without gRPC's backoff.
func (c *cluster) connect(ctx, wanted context.Context, address string) (*link, *failure) {
	begun := time.Now()
	secrets := c.readSecrets(wanted, tokenPatience)
	if c.token != nil && secrets.token == "" {
		return nil, &failure{cause: unsent, code: codes.Unavailable, message: address + ": " + secrets.unreadable.Error()}
	}
	l := &link{cluster: c, address: address, secrets: secrets, singles: turns{free: singlesMax},
		waiting: map[uint64]*pending{}, hasQueued: make(chan struct{}, 1), isBehind: make(chan struct{}, 1),
		expectsLife: make(chan struct{}, 1), isDenied: make(chan struct{}, 1),
		retired: make(chan struct{}), left: make(chan struct{}), broken: make(chan struct{})}
	l.life, l.cancel = context.WithCancel(metadata.NewOutgoingContext(ctx, l.secrets.metadata()))
	defer context.AfterFunc(wanted, l.cancel)()
	why := l.open()
	if why == nil {
		return l, nil
	}
	if why.isDenial() {
		why.deniedAt, why.isOfOldSecrets = begun, secrets.unreadable != nil
	}
	why.message += l.secrets.remark()
	l.close(why)
	return nil, why
}

func (l *link) open() *failure {
	var err error
	l.connection, err = grpc.NewClient("passthrough:///"+l.address, grpc.WithTransportCredentials(l.secrets.transport()),
		grpc.WithContextDialer(l.dial), grpc.WithNoProxy(), grpc.WithDisableRetry(),
		grpc.WithStaticStreamWindowSize(windowBytes), grpc.WithStaticConnWindowSize(windowBytes),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(replyBytesMax)),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: pingInterval, Timeout: pingInterval}))
	if err != nil {
		return &failure{cause: unsent, code: codes.InvalidArgument, message: fmt.Sprintf("%s: %v", l.address, err)}
	}
	l.kv, l.admin = pb.NewKvClient(l.connection), pb.NewAdminClient(l.connection)
	if why := l.fetchRing(l.cluster.connectTimeout); why != nil {
		return why
	}
	l.life = metadata.AppendToOutgoingContext(l.life, "henge-cluster", l.cluster.ring.Load().Cluster)
	l.opened = time.Now()
	patience := time.AfterFunc(l.cluster.connectTimeout, l.cancel)
	defer patience.Stop()
	var session context.Context
	session, l.endSession = context.WithCancel(l.life)
	stream, err := l.kv.Session(session)
	if err != nil {
		return l.failureOf(err)
	}
	// The node's greeting, the header of the stream, carries the node's clock. If the clock is missing, the stream has
	// failed, and Recv returns the reason.
	greeting, _ := stream.Header()
	clock, err := strconv.ParseInt(strings.Join(greeting.Get("henge-time-us"), ""), 10, 64)
	if err != nil || !patience.Stop() {
		return l.read(stream).asLoss()
	}
	l.health.greeting = time.Since(l.opened)
	l.clockBase.Store(clock - l.elapsedUs(time.Now()))
	l.cluster.goroutines.Go(func() { l.write(stream) })
	l.cluster.goroutines.Go(l.followRing)
	l.cluster.goroutines.Go(func() {
		l.breakage = l.read(stream)
		close(l.broken)
	})
	return nil
}

type countedSocket struct {
	net.Conn
	received *atomic.Int64
}

func (s countedSocket) Read(buffer []byte) (int, error) {
	size, err := s.Conn.Read(buffer)
	s.received.Add(int64(size))
	return size, err
}

func (l *link) dial(ctx context.Context, address string) (net.Conn, error) {
	socket, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	return countedSocket{socket, &l.received}, nil
}

func (l *link) fetchRing(timeout time.Duration) *failure {
	ctx, cancel := context.WithTimeout(l.life, timeout)
	defer cancel()
	reply, err := l.admin.GetRing(ctx, &pb.RingRequest{})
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

func (l *link) followRing() {
	for awaits(l.life, l.isBehind) {
		if l.cluster.newestVersion.Load() > l.cluster.ring.Load().Version {
			l.fetchRing(ringTimeout) // If this fetch fails, the next reply triggers another.
		}
	}
}

// retire makes the link refuse new calls, and its watches move on.
func (l *link) retire() {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if !l.isRetired {
		l.isRetired = true
		close(l.retired)
	}
}

func (l *link) retirement() *failure {
	return &failure{cause: unsent, code: codes.Unavailable, message: l.address + ": the connection has ended"}
}

func (l *link) move() *failure {
	return &failure{cause: lost, code: codes.Unavailable, message: l.address + ": no answer in time", isMove: true}
}

// drain retires the link, and closes it in the background once its calls have ended.
func (l *link) drain() {
	l.retire()
	l.cluster.goroutines.Go(func() {
		defer l.close(l.retirement())
		for broken := l.broken; !l.isIdle(); {
			select {
			case <-broken:
				l.failRequests(l.breakage.asLoss())
				broken = nil
			case <-time.After(drainPoll):
			case <-l.life.Done():
				return
			}
		}
	})
}

// leave makes the calls of a silent link move on. It stays open for the Redis commands that only its node can answer.
func (l *link) leave(why *failure) {
	l.retire()
	l.failRequests(why)
	l.endSession()
	close(l.left)
	l.drain()
}

func (l *link) isIdle() bool {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	return l.owed.calls == 0 && len(l.waiting) == 0
}

// close fails the pending requests, and only then closes the connection, because that may take a while.
func (l *link) close(why *failure) {
	l.retire()
	l.failRequests(why)
	l.cancel()
	if l.connection != nil {
		l.connection.Close()
	}
}
