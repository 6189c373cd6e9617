package screen

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"lanjobs/cli/terminal/exit"
	"lanjobs/task"
	"lanjobs/task/system/async"
	"lanjobs/task/text/termtext"
)

const watchEvery = 2 * time.Second

// ShowOrWatch prints the result of get. With --watch it repeats this until ctx ends. On a terminal it then redraws the output in place.
// Elsewhere it appends the rows that have changed.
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
			if !s.Quiet {
				fmt.Fprintln(s.Stderr, s.WrapError(FirstLine(exit.Explain(err))))
			}
		case err != nil:
			return err
		default:
			if err := w.next(a); err != nil {
				return err
			}
		}
		if !async.Sleep(ctx, s.Clock, watchEvery) {
			return ctx.Err()
		}
	}
}

func FirstLine(text string) string {
	line, _, _ := strings.Cut(text, "\n")
	return line
}

// watcher remembers the previous output of --watch, to redraw it or to print only the changes.
type watcher struct {
	screen *Screen
	shown  bool
	rows   int             // how many rows of the terminal the previous output takes
	seen   map[string]bool // identifies the lines of the previous output; unused on a terminal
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
	out := w.screen.Out()
	lines = out.Fit(lines)
	_, err := w.screen.Stdout.Write(out.overdraw(w.rows, lines))
	w.rows = out.rows(lines)
	return err
}

// overdraw returns the terminal output that overwrites previously drawn rows with new lines. last is the number of those rows.
func (s *Stream) overdraw(last int, lines []string) []byte {
	var b bytes.Buffer
	if last > 0 {
		fmt.Fprintf(&b, "\x1b[%dA\r", last)
	}
	for _, l := range lines {
		width := textWidth(termtext.Plain(l))
		fillsItsRow := s.Width > 1 && width > 0 && width%s.Width == 0
		if fillsItsRow { // the cursor stays on the last character, which would be erased
			l += " "
		}
		b.WriteString(l + "\x1b[K\n")
	}
	b.WriteString("\x1b[J")
	return b.Bytes()
}

// appendNew prints the lines that were not in the previous output. It compares lines by their keys.
func (w *watcher) appendNew(keys, lines []string) error {
	now := map[string]bool{}
	var changed []string
	for i, l := range lines {
		now[keys[i]] = true
		if !w.seen[keys[i]] {
			changed = append(changed, l)
		}
	}
	w.seen = now
	return w.screen.Print(changed...)
}

// volatileColumns lists the columns that change constantly. A change in them alone does not print the row again.
var volatileColumns = []string{"AGE", "SEEN", "LOAD", "ELAPSED", "RENEWAL DUE", "CPU USED", "MEMORY NOW", "LAST OUTPUT"}

// rowKeys returns a comparison key for each line of a command's output. With --watch, a line is printed again if its key changes.
func (w *watcher) rowKeys(a Answer) []string {
	a.Top, a.More = keysOf(a.Top), task.Map(a.tables(), keysOf)
	if len(a.Table.Rows) > 0 {
		a.Table, a.More = a.More[0], a.More[1:]
	}
	return w.screen.frame(a)
}

// keysOf joins each row of a table into one cell. Otherwise column padding would make its key depend on the other rows.
func keysOf(t Table) Table {
	keys := NewTable(strings.Join(t.Head, " "))
	for _, row := range t.Rows {
		var key []string
		for i, cell := range row {
			if !slices.Contains(volatileColumns, t.Head[i]) {
				key = append(key, cell.Text)
			}
		}
		keys.Add(fmt.Sprintf("%q", key))
	}
	return keys
}

// appendJSON prints one line of JSON for each list item that has changed. A value that is not a list counts as one item.
func (w *watcher) appendJSON(a Answer) error {
	var text bytes.Buffer
	if err := WriteJSON(&text, a.Value, ""); err != nil {
		return err
	}
	var l struct{ Items []json.RawMessage }
	if json.Unmarshal(text.Bytes(), &l) != nil || l.Items == nil {
		l.Items = []json.RawMessage{bytes.TrimSpace(text.Bytes())}
	}
	lines := task.Map(l.Items, func(item json.RawMessage) string { return string(item) })
	return w.appendNew(task.Map(l.Items, jsonKey), lines)
}

// jsonKey returns a JSON text without the fields that change all the time.
func jsonKey(text json.RawMessage) string {
	var v any
	_ = json.Unmarshal(text, &v) // the text was just encoded, so it is valid
	dropVolatile(v)
	return fmt.Sprintf("%#v", v)
}

// volatileFields lists the JSON fields that change constantly, besides those that count seconds.
var volatileFields = []string{"load", "index", "cluster_clock_ms", "live"}

func dropVolatile(v any) {
	switch v := v.(type) {
	case map[string]any:
		for k, e := range v {
			if strings.HasSuffix(k, "_seconds") || slices.Contains(volatileFields, k) {
				delete(v, k)
			}
			dropVolatile(e)
		}
	case []any:
		for _, e := range v {
			dropVolatile(e)
		}
	}
}
