// Package logqueue keeps a program's log handler away from the goroutines that connect, renew and close.
package logqueue

import (
	"cmp"
	"context"
	"log/slog"
	"runtime"
	"sync"
	"time"
)

const (
	linesMax  = 1024                   // Further lines are dropped while so many wait for the handler.
	flushTime = 250 * time.Millisecond // Flush waits no longer for the handler, which may be its own caller.
)

// A Queue hands its lines to the handler one after another, in a goroutine that lasts while there are any.
type Queue struct {
	Logger *slog.Logger // Nil stands for the default logger.

	mutex   sync.Mutex
	lines   []entry
	emptied chan struct{} // Nil unless a goroutine hands the lines over, which closes it after the last one.
}

type entry struct {
	ctx    context.Context
	record slog.Record
}

// Add queues a line, and never blocks.
func (q *Queue) Add(ctx context.Context, level slog.Level, message string, attributes ...any) {
	var source [1]uintptr
	runtime.Callers(2, source[:])
	record := slog.NewRecord(time.Now(), level, message, source[0])
	record.Add(attributes...)
	q.mutex.Lock()
	defer q.mutex.Unlock()
	if len(q.lines) < linesMax {
		q.lines = append(q.lines, entry{context.WithoutCancel(ctx), record})
	}
	if q.emptied == nil {
		q.emptied = make(chan struct{})
		go func() {
			for line, ok := q.next(); ok; line, ok = q.next() {
				q.handle(line)
			}
		}()
	}
}

func (q *Queue) next() (line entry, ok bool) {
	q.mutex.Lock()
	defer q.mutex.Unlock()
	if len(q.lines) == 0 {
		close(q.emptied)
		q.lines, q.emptied = nil, nil
		return line, false
	}
	line, q.lines = q.lines[0], q.lines[1:]
	return line, true
}

// handle drops a panic of the handler, just as package slog drops its error.
func (q *Queue) handle(line entry) {
	defer func() { _ = recover() }()
	if handler := cmp.Or(q.Logger, slog.Default()).Handler(); handler.Enabled(line.ctx, line.record.Level) {
		handler.Handle(line.ctx, line.record)
	}
}

// Flush waits briefly until the handler has had all lines.
func (q *Queue) Flush() {
	q.mutex.Lock()
	emptied := q.emptied
	q.mutex.Unlock()
	if emptied != nil {
		select {
		case <-emptied:
		case <-time.After(flushTime):
		}
	}
}
