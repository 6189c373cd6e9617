package screen

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"lanjobs/cli/exit"
)

const watchEvery = 2 * time.Second

// ShowOrWatch shows an answer once, or with --watch until the context ends: on a terminal in place, elsewhere by
// appending the rows that changed, as JSON lines with -o json.
func (s *Screen) ShowOrWatch(ctx context.Context, get func(context.Context) (Answer, error)) error {
	if !s.Watching {
		a, err := get(ctx)
		if err != nil {
			return err
		}
		return s.Show(a)
	}
	w := watcher{screen: s, seen: map[string]bool{}}
	for {
		a, err := get(ctx)
		switch {
		case err != nil && ctx.Err() == nil && exit.Code(err) == exit.Unreachable && w.shown:
			s.Say("%s", FirstLine(exit.Explain(err)))
		case err != nil:
			return err
		default:
			if err := w.next(a); err != nil {
				return err
			}
		}
		t := s.Clock.NewTimer(watchEvery)
		select {
		case <-t.C():
		case <-ctx.Done():
			t.Stop()
			return ctx.Err()
		}
	}
}

func FirstLine(text string) string {
	line, _, _ := strings.Cut(text, "\n")
	return line
}

// watcher remembers what it has written.
type watcher struct {
	screen *Screen
	shown  bool
	lines  int             // height of the last frame on a terminal
	seen   map[string]bool // rows of the last frame, elsewhere
}

func (w *watcher) next(a Answer) error {
	defer func() { w.shown = true }()
	switch {
	case w.screen.ForPrograms():
		return w.appendJSON(a)
	case w.screen.Format == "name":
		return w.appendNew(a.Names, a.Names)
	case w.screen.OutTTY:
		return w.redraw(w.screen.frame(a))
	}
	return w.appendNew(w.rowKeys(a), w.screen.frame(a))
}

func (w *watcher) redraw(lines []string) error {
	lines = w.screen.Out().Fit(lines)
	_, err := w.screen.Stdout.Write(Overdraw(w.lines, lines))
	w.lines = len(lines)
	return err
}

// Overdraw returns the bytes that replace a frame of last lines on a terminal: they move the cursor up, write the new lines and clear the
// rest of each line and of the screen.
func Overdraw(last int, lines []string) []byte {
	var b bytes.Buffer
	if last > 0 {
		fmt.Fprintf(&b, "\x1b[%dA\r", last)
	}
	for _, l := range lines {
		b.WriteString(l + "\x1b[K\n")
	}
	b.WriteString("\x1b[J")
	return b.Bytes()
}

// appendNew writes the lines whose key was not in the last frame.
func (w *watcher) appendNew(keys, lines []string) error {
	now := map[string]bool{}
	for i, l := range lines {
		now[keys[i]] = true
		if w.seen[keys[i]] {
			continue
		}
		if _, err := io.WriteString(w.screen.Stdout, l+"\n"); err != nil {
			return err
		}
	}
	w.seen = now
	return nil
}

// passing lists the columns that change constantly. A change in them alone does not print the row again.
var passing = []string{"AGE", "SEEN", "LOAD", "LEASE LEFT"}

// rowKeys returns a key for each line of a frame. A line is written again if its key changes.
func (w *watcher) rowKeys(a Answer) []string {
	keys := slices.Clone(a.Head)
	for _, t := range a.tables() {
		keys = append(keys, strings.Join(t.Head, " "))
		for _, row := range t.Rows {
			var key strings.Builder
			for i, cell := range row {
				if !slices.Contains(passing, t.Head[i]) {
					key.WriteString(cell.Text + "\x00")
				}
			}
			keys = append(keys, key.String())
		}
	}
	return append(keys, a.Foot...)
}

// appendJSON writes the elements of a list that have changed, or a single view, as one line each.
func (w *watcher) appendJSON(a Answer) error {
	var text bytes.Buffer
	if err := WriteJSON(&text, a.Value, ""); err != nil {
		return err
	}
	var l struct{ Items []json.RawMessage }
	if json.Unmarshal(text.Bytes(), &l) != nil || l.Items == nil {
		l.Items = []json.RawMessage{bytes.TrimSpace(text.Bytes())}
	}
	var keys, lines []string
	for _, item := range l.Items {
		keys, lines = append(keys, jsonKey(item)), append(lines, string(item))
	}
	return w.appendNew(keys, lines)
}

// jsonKey returns a JSON text without the fields that change all the time.
func jsonKey(text []byte) string {
	var v any
	if json.Unmarshal(text, &v) != nil {
		return string(text)
	}
	key, err := json.Marshal(lasting(v))
	if err != nil {
		return string(text)
	}
	return string(key)
}

func lasting(v any) any {
	switch v := v.(type) {
	case map[string]any:
		for k, e := range v {
			if strings.HasSuffix(k, "_seconds") || k == "load" || k == "index" || k == "cluster_clock_ms" {
				delete(v, k)
				continue
			}
			v[k] = lasting(e)
		}
	case []any:
		for i := range v {
			v[i] = lasting(v[i])
		}
	}
	return v
}
