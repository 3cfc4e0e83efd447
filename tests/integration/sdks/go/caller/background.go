package main

import (
	"context"
	"maps"
	"strconv"
	"strings"
	"sync"
	"time"

	"henge"
)

const tallyPoll = 10 * time.Millisecond

// A tally counts the calls in the background.
type tally struct {
	mutex   sync.Mutex
	open    int
	endings map[string]int
}

func (t *tally) begin(calls int) {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	if t.open += calls; t.endings == nil {
		t.endings = map[string]int{}
	}
}

func (t *tally) end(ending string) {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	t.open--
	t.endings[ending]++
}

func (t *tally) take(ctx context.Context) map[string]int {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	for t.open > 0 && ctx.Err() == nil {
		t.mutex.Unlock()
		time.Sleep(tallyPoll)
		t.mutex.Lock()
	}
	taken := map[string]int{"open": t.open}
	maps.Copy(taken, t.endings)
	clear(t.endings)
	return taken
}

func (c *caller) many(client *henge.Client, order string, timeout time.Duration) {
	parts := strings.SplitN(order, "/", 4)
	name, count, perSecond, key := parts[0], must(strconv.Atoi(parts[1])), must(strconv.Atoi(parts[2])), parts[3]
	c.background.begin(count)
	begun := time.Now()
	go func() {
		for i := range count {
			if perSecond > 0 {
				time.Sleep(time.Until(begun.Add(time.Duration(i) * time.Second / time.Duration(perSecond))))
			}
			go func() {
				ctx, cancel := context.WithTimeout(context.Background(), timeout)
				defer cancel()
				_, err := c.call(ctx, client, name, strings.ReplaceAll(key, "#", strconv.Itoa(i)))
				c.background.end(endingOf(err))
			}()
		}
	}()
}

// A watch is what the reader of a prefix has seen.
type watch struct {
	mutex   sync.Mutex
	state   map[string]string
	changes int
	ended   any
}

// watch begins a watch, and returns the number of its keys at the sign of the first state.
func (c *caller) watch(ctx context.Context, client *henge.Client, prefix string, pause time.Duration) (any, error) {
	w := &watch{state: map[string]string{}}
	c.watches[prefix] = w
	deadline, _ := ctx.Deadline()
	synced, failed := make(chan int, 1), make(chan error, 1)
	states := client.WatchPrefix(context.Background(), prefix, henge.Timeout(time.Until(deadline)),
		henge.OnSynced(func() { synced <- len(w.state) }))
	go func() {
		for state, err := range states {
			if w.note(state, err); err != nil {
				failed <- err
				return
			}
			time.Sleep(pause)
		}
	}()
	select {
	case keys := <-synced:
		return keys, nil
	case err := <-failed:
		return nil, err
	}
}

func (w *watch) note(state henge.State, err error) {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	if err != nil {
		w.ended = codeOf(err)
	} else if w.changes++; state.Exists() {
		w.state[state.Key] = string(state.Values[0])
	} else {
		delete(w.state, state.Key)
	}
}

func (w *watch) report() map[string]any {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	return map[string]any{"state": maps.Clone(w.state), "changes": w.changes, "ended": w.ended}
}
