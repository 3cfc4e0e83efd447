package main

import (
	"context"
	"errors"
	"log/slog"
	"regexp"
	"strings"
	"sync"

	"henge"
)

const linesMax = 1000

var innerCapital = regexp.MustCompile(`\B[A-Z]`)

// codeOf spells the code as google.rpc.Code does.
func codeOf(err error) string {
	var batch *henge.BatchError
	var failed *henge.Error
	switch {
	case err == nil:
		return "OK"
	case errors.As(err, &batch):
		for _, one := range batch.Failed {
			if code := codeOf(one); code != "UNAVAILABLE" { // That is also the code of the keys that were not sent.
				return code
			}
		}
		return "UNAVAILABLE"
	case errors.As(err, &failed):
		name := strings.Replace(failed.Code.String(), "Canceled", "Cancelled", 1)
		return strings.ToUpper(innerCapital.ReplaceAllString(name, "_$0"))
	}
	return "FAILED_PRECONDITION" // The error is that of a lost lock, of siblings, or of a Redis command.
}

func endingOf(err error) string {
	switch {
	case err == nil:
		return "ok"
	case errors.As(err, new(henge.CommandError)):
		return "error"
	case errors.Is(err, henge.ErrOutcomeUnknown):
		return "unknown " + codeOf(err)
	}
	return "not-applied " + codeOf(err)
}

// lines keep the first lines that come between two calls of take.
type lines struct {
	mutex sync.Mutex
	kept  []string
}

func (l *lines) add(words ...string) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if len(l.kept) < linesMax {
		l.kept = append(l.kept, strings.Join(words, " "))
	}
}

func (l *lines) take() []string {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	taken := append([]string{}, l.kept...)
	l.kept = nil
	return taken
}

func (c *caller) hook(_ context.Context, call henge.Call) func(error) {
	return func(err error) { c.hooked.add(call.Operation, call.Bucket, codeOf(err)) }
}

type logHandler struct{ lines *lines }

func (logHandler) Enabled(_ context.Context, level slog.Level) bool { return level >= slog.LevelInfo }
func (h logHandler) WithAttrs([]slog.Attr) slog.Handler             { return h }
func (h logHandler) WithGroup(string) slog.Handler                  { return h }

func (h logHandler) Handle(_ context.Context, record slog.Record) error {
	words := []string{"info", record.Message}
	if record.Level >= slog.LevelWarn {
		words[0] = "warning"
	}
	for attribute := range record.Attrs {
		words = append(words, attribute.String())
	}
	h.lines.add(words...)
	return nil
}
