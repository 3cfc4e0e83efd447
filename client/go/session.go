package henge

import (
	"runtime"
	"time"

	"google.golang.org/protobuf/proto"

	"henge/internal/pb"
)

const (
	frameRequestsMax = 1024
	frameBytes       = 1 << 20 // A frame ends with the request that takes it past this size.
	clockDriftParts  = 2000    // The node's clock may run slower than ours by one part in this many.
)

// A pending is a request that waits for its reply. If the link ends first, nil is delivered in place of the reply.
type pending struct {
	id     uint64
	data   []byte // The encoded request, or nil once it was sent or withdrawn.
	reply  chan *pb.Reply
	isWait bool // True if the request waits for a lock, so that the node holds its reply back.
	debt   debt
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

// read delivers replies until the stream fails, and returns why it has.
func (l *link) read(stream pb.Kv_SessionClient) *failure {
	for {
		frame, err := stream.Recv()
		if err != nil {
			return l.failureOf(err)
		}
		l.clockBase.Store(max(l.clockBase.Load(), int64(frame.TimeUs)-l.elapsedUs(time.Now())))
		l.noteVersion(frame.StateVersion)
		l.mutex.Lock()
		for _, reply := range frame.Replies {
			if p := l.remove(reply.Id); p != nil {
				p.reply <- reply
			}
		}
		l.noteLife()
		l.mutex.Unlock()
	}
}

// remove returns the request that has waited under this id, if any. The caller must hold the mutex.
func (l *link) remove(id uint64) *pending {
	p := l.waiting[id]
	if delete(l.waiting, id); p != nil && !p.isWait {
		l.settle(p.debt)
	}
	return p
}

// write sends the queued requests until the link ends. Each request is already encoded as a frame. write concatenates
// these frames, which Protobuf parses as one.
func (l *link) write(stream pb.Kv_SessionClient) {
	var data []byte
	for awaits(l.life, l.hasQueued) {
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
func (l *link) send(request *pb.Request, slowAttempts int) (*pending, error) {
	request.Id = l.lastID.Add(1)
	data, err := proto.Marshal(&pb.ClientFrame{Requests: []*pb.Request{request}})
	if err != nil {
		return nil, invalid("the request can't be encoded: check its arguments").because(err)
	}
	p := &pending{request.Id, data, make(chan *pb.Reply, 1), request.Wait, debt{len(data), slowAttempts}}
	l.inFlight.Add(int64(oneIf(!p.isWait)))
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if l.isRetired {
		p.reply <- nil
		return p, nil
	}
	l.waiting[p.id], l.queue = p, append(l.queue, p)
	if p.isWait {
		l.expectWaitToEnd()
	} else {
		l.owe(p.debt)
	}
	if len(l.queue) == 1 {
		signal(l.hasQueued)
	}
	return p, nil
}

// forget withdraws the request if it is still queued. It returns whether the request was sent. If the request is
// unanswered because the link has ended, it also returns why the link has ended.
func (l *link) forget(p *pending, isAnswered bool) (hasLeft bool, ended *failure) {
	if l.inFlight.Add(-int64(oneIf(!p.isWait))); isAnswered {
		return true, nil
	}
	l.mutex.Lock()
	defer l.mutex.Unlock()
	l.remove(p.id)
	hasLeft, p.data = p.data == nil, nil
	if !hasLeft && l.isRetired && l.ended == nil {
		return false, l.retirement()
	}
	return hasLeft, l.ended
}

// failRequests ends the requests of a retired link.
func (l *link) failRequests(why *failure) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	for id := range l.waiting {
		l.remove(id).reply <- nil
	}
	if l.ended == nil {
		l.ended, l.queue = why, nil
	}
}
