package henge

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"henge/internal/pb"
)

const (
	watchSilenceMax = 6 * time.Second // A node sends something every 2 seconds.
	watchOrdersMax  = 512             // The most orders in one message. Each may have a key of 4 KiB.
)

// A watchStream carries all watches of a link. It takes no further watch once it has none left, and the node then ends
// it. The link's mutex guards it.
type watchStream struct {
	link      *link
	hasOrders chan struct{}
	frames    atomic.Int64 // The frames that have come.
	watches   map[uint64]*nodeWatch
	orders    []func(*pb.WatchOrders)
}

// A nodeWatch is one watch at a node. The node sends one reply for each call of next, and meanwhile keeps only the
// last state of each key. So a slow reader holds up no other watch, and skips the states that it has missed.
type nodeWatch struct {
	stream *watchStream
	id     uint64
	news   chan watchNews // It has room for one reply and the failure.
}

type watchNews struct {
	reply *pb.WatchReply
	why   *failure
}

// openWatch returns nil if the link is retired.
func (l *link) openWatch(request *pb.WatchRequest) *nodeWatch {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if l.isRetired {
		return nil
	}
	if l.watches == nil {
		l.watches = &watchStream{link: l, hasOrders: make(chan struct{}, 1), watches: map[uint64]*nodeWatch{}}
		l.cluster.goroutines.Go(l.watches.run)
	}
	w := &nodeWatch{l.watches, l.lastID.Add(1), make(chan watchNews, 2)}
	w.stream.watches[w.id] = w
	w.stream.order(func(m *pb.WatchOrders) { m.Open = append(m.Open, &pb.WatchOrders_Open{Id: w.id, Request: request}) })
	l.expectAnswer()
	return w
}

func (w *nodeWatch) next() {
	w.stream.link.mutex.Lock()
	defer w.stream.link.mutex.Unlock()
	w.stream.order(func(m *pb.WatchOrders) { m.Next = append(m.Next, w.id) })
}

func (w *nodeWatch) close() {
	w.stream.link.mutex.Lock()
	defer w.stream.link.mutex.Unlock()
	if w.stream.watches[w.id] != nil {
		w.stream.remove(w)
		w.stream.order(func(m *pb.WatchOrders) { m.Close = append(m.Close, w.id) })
	}
}

func (s *watchStream) order(add func(*pb.WatchOrders)) {
	s.orders = append(s.orders, add)
	signal(s.hasOrders)
}

func (s *watchStream) remove(w *nodeWatch) {
	if delete(s.watches, w.id); len(s.watches) == 0 {
		s.link.watches = nil
	}
}

func (s *watchStream) run() {
	ctx, cancel := context.WithCancel(s.link.life)
	defer cancel()
	silence := time.AfterFunc(watchSilenceMax, cancel)
	defer silence.Stop()
	stream, err := s.link.kv.WatchMany(ctx)
	if err == nil {
		s.link.cluster.goroutines.Go(func() { s.write(ctx, stream) })
	}
	for err == nil {
		var frame *pb.WatchFrame
		if frame, err = stream.Recv(); err == nil {
			silence.Reset(watchSilenceMax)
			s.deliver(frame)
		}
	}
	if ctx.Err() != nil && s.link.life.Err() == nil {
		err = status.Error(codes.DeadlineExceeded, "")
	}
	why := s.link.failureOf(err)
	s.link.mutex.Lock()
	defer s.link.mutex.Unlock()
	for _, w := range s.watches {
		s.remove(w)
		w.news <- watchNews{why: why}
	}
}

func (s *watchStream) deliver(frame *pb.WatchFrame) {
	s.frames.Add(1)
	s.link.mutex.Lock()
	defer s.link.mutex.Unlock()
	for _, item := range frame.Items {
		w := s.watches[item.Id]
		switch {
		case w == nil:
		case item.Code != 0:
			s.remove(w)
			w.news <- watchNews{why: s.link.failureOf(status.Error(codes.Code(item.Code), item.Message))}
		default:
			w.news <- watchNews{reply: item.Reply}
		}
	}
	s.link.noteLife()
}

func (s *watchStream) write(ctx context.Context, stream pb.Kv_WatchManyClient) {
	for awaits(ctx, s.hasOrders) {
		s.link.mutex.Lock()
		orders := s.orders
		s.orders = nil
		s.link.mutex.Unlock()
		for some := range slices.Chunk(orders, watchOrdersMax) {
			message := &pb.WatchOrders{}
			for _, add := range some {
				add(message)
			}
			if stream.Send(message) != nil {
				return // The loop that receives gets the stream's error.
			}
		}
	}
}
