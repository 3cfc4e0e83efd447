package henge

import "time"

const (
	// A connection with only watches and waits for locks may be silent for so long. Watches have a beat every 2 seconds.
	waitSilenceMax = 2250 * time.Millisecond
	// So many bytes show that a large message is on its way, behind which others wait. Fewer may be a proxy's own.
	busyBytesMin = 16 << 10
	// Unanswered requests get the time that they would need on a network of this speed, up to the maximum.
	slowBytesPerSecond  = 256 << 10
	uploadTimeMax       = 4 * time.Second
	silenceDoublingsMax = 4
)

// liveness tells a frozen node from a slow network. The mutex of its link guards it.
type liveness struct {
	owed struct {
		calls, bytes int // The calls that wait for an answer, without the waits for locks, and their requests.
		slowCalls    int // Those of them whose earlier attempts have taken too long.
		doublings    int // The most such attempts of one call.
	}
	lifeDue      time.Time     // When the silence of the node becomes suspicious. Zero while nothing is expected of it.
	receivedThen int64         // The bytes that had come on the socket when lifeDue was set.
	isAsked      bool          // True if a call is behind lifeDue, and not only a watch or a wait for a lock.
	heard        chan struct{} // If not nil, the next sign of life closes it.
}

// A debt is an answer that the node owes to a call.
type debt struct{ bytes, slowAttempts int }

// owe notes a call that the node should answer at once. The caller must hold the mutex, also for the methods up to
// noteLife.
func (l *link) owe(d debt) {
	l.owed.calls++
	l.owed.bytes += d.bytes
	l.owed.slowCalls += oneIf(d.slowAttempts > 0)
	l.owed.doublings = max(l.owed.doublings, min(d.slowAttempts, silenceDoublingsMax))
	l.expectAnswer()
}

// settle notes that such a call waits no longer. Without an answer, the node still has to show life.
func (l *link) settle(d debt) {
	l.owed.calls--
	l.owed.bytes -= d.bytes
	if l.owed.slowCalls -= oneIf(d.slowAttempts > 0); l.owed.slowCalls == 0 {
		l.owed.doublings = 0
	}
}

func (l *link) expectAnswer() {
	if !l.isAsked {
		l.isAsked = true
		l.expectLife(l.cluster.failoverTimeout)
	}
}

func (l *link) expectWaitToEnd() { l.expectLife(max(waitSilenceMax, l.cluster.failoverTimeout)) }

func (l *link) expectLife(within time.Duration) {
	if due := time.Now().Add(within); l.lifeDue.IsZero() || due.Before(l.lifeDue) {
		l.lifeDue, l.receivedThen = due, l.received.Load()
		signal(l.expectsLife)
	}
}

// extendedDue is lifeDue, with the time that the present calls may need on a slow network.
func (l *link) extendedDue() time.Time {
	if l.lifeDue.IsZero() {
		return l.lifeDue
	}
	upload := min(time.Duration(l.owed.bytes)*time.Second/slowBytesPerSecond, uploadTimeMax)
	timeout := l.cluster.failoverTimeout
	return l.lifeDue.Add(max((timeout+upload)<<l.owed.doublings-timeout, 0))
}

// noteLife notes that the node has sent something.
func (l *link) noteLife() {
	if l.heard != nil {
		close(l.heard)
	}
	l.lifeDue, l.isAsked, l.heard = time.Time{}, false, nil
	if l.owed.calls > 0 {
		l.expectAnswer()
	} else if len(l.waiting) > 0 || l.watches != nil {
		l.expectWaitToEnd()
	}
}

func (l *link) showLife() {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	l.noteLife()
}

func (l *link) dueTime() time.Time {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	return l.extendedDue()
}

// doubt returns nil unless the link has been silent for too long. Otherwise it returns a channel that the next sign of
// life closes, and whether a call has waited for that.
func (l *link) doubt() (heard <-chan struct{}, isAsked bool) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if due := l.extendedDue(); due.IsZero() || time.Now().Before(due) {
		return nil, false
	}
	// While it takes a large request, the node sends only the few bytes of its flow control.
	if came := l.received.Load() - l.receivedThen; came >= busyBytesMin || (came > 0 && l.owed.bytes >= frameBytes) {
		l.noteLife()
		return nil, false
	}
	l.heard = make(chan struct{})
	return l.heard, l.isAsked
}
