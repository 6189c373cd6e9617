// Package mask hides the values of a task's variables in the texts that lanjobs quotes of it: the last lines of a failed attempt, its
// message, its progress and its warnings. These texts go to the ledger, to viewers and into alerts.
//
// It is never applied to logs, outputs, checkpoints or files. They are data, and a password such as "postgres" must not spoil them.
package mask

import (
	"cmp"
	"slices"
	"strings"
	"sync"
	"unicode/utf8"

	"lanjobs/task"
	"lanjobs/task/text/termtext"
)

// Masker replaces the values of variables by ${NAME}. The zero value and nil hide nothing. It is safe for concurrent use.
type Masker struct {
	mu     sync.Mutex
	values []task.KV
	forms  []task.KV // each text that reveals a value; nil until it is needed, because most attempts quote nothing
}

// Add hides further values.
func (m *Masker) Add(values ...task.KV) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, kv := range values {
		if len(kv.Value) >= minPiece && !slices.Contains(m.values, kv) {
			m.values = append(m.values, kv)
			m.forms = nil
		}
	}
}

// Values returns the values that m hides.
func (m *Masker) Values() []task.KV {
	if m == nil {
		return nil
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.values)
}

func (m *Masker) allForms() []task.KV {
	if m == nil {
		return nil
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.forms == nil {
		for _, kv := range m.values {
			m.forms = append(m.forms, task.KV{Name: kv.Name, Value: placeholder(kv.Name)}) // so that a masked text stays as it is
			for _, form := range formsOf(kv.Value) {
				m.forms = append(m.forms, task.KV{Name: kv.Name, Value: form})
			}
		}
	}
	return m.forms
}

func placeholder(name string) string { return "${" + name + "}" }

// span is a part of a text that reveals the value of a variable.
type span struct {
	start, end int
	name       string
}

// Output masks what a task has printed. Call it before any cut, which could leave a part of a value.
func (m *Masker) Output(text string) string {
	if text == "" || len(m.allForms()) == 0 {
		return text
	}
	found := m.find(text)
	plain := termtext.Plain(text)
	if inPlain := m.find(plain); len(inPlain) > len(found) { // a colour begins or ends inside a value
		return replace(plain, inPlain)
	}
	return replace(text, found)
}

// minQuoted is how much of a value must stand at the end of a quotation to count as cut. Less may be a folder that two paths share.
const minQuoted = 32

// Message masks a line that lanjobs has written about a task. lanjobs cuts long lines and long quotations, so there the beginning of a
// value counts too.
func (m *Masker) Message(line string) string {
	if line == "" {
		return ""
	}
	found := m.find(line)
	isCut := len(line) > task.MaxMessageLength-utf8.UTFMax
	for _, form := range m.allForms() {
		for n := minPiece; n < min(len(form.Value), len(line)+1); n++ {
			beginning := form.Value[:n]
			if isCut && strings.HasSuffix(line, beginning) {
				found = append(found, span{len(line) - n, len(line), form.Name})
			}
			if at := strings.Index(line, beginning+`"`); at >= 0 && n >= minQuoted {
				found = append(found, span{at, at + n, form.Name})
			}
		}
	}
	return replace(line, found)
}

func (m *Masker) find(text string) (found []span) {
	for _, form := range m.allForms() {
		for from := 0; ; {
			at := strings.Index(text[from:], form.Value)
			if at < 0 {
				break
			}
			start := from + at
			from = start + len(form.Value)
			found = append(found, span{start, from, form.Name})
		}
	}
	return found
}

// replace puts placeholders over the spans of a text. Spans that overlap get one.
func replace(text string, spans []span) string {
	slices.SortStableFunc(spans, func(a, b span) int { return cmp.Or(a.start-b.start, b.end-a.end) })
	var out strings.Builder
	done := 0
	for _, s := range spans {
		if s.start >= done {
			out.WriteString(text[done:s.start])
			out.WriteString(placeholder(s.name))
		}
		done = max(done, s.end)
	}
	return out.String() + text[done:]
}
