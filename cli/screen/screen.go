package screen

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"

	yaml "go.yaml.in/yaml/v4"

	"lanjobs/task"
)

// Screen shows the output of a command: data on standard output, hints and progress on standard error.
type Screen struct {
	Stdout, Stderr io.Writer
	OutTTY, ErrTTY bool                       // whether standard output and standard error are terminals
	Size           func() (columns, rows int) // of the terminal, 0 = unknown
	Getenv         func(string) string
	GOOS           string
	Clock          task.Clock

	Format   string // -o: table, wide, json, yaml, name
	Color    string // --color: auto, always, never
	Quiet    bool   // -q
	Watching bool   // -w
}

func (s *Screen) Out() *Stream { return s.stream(s.Stdout, s.OutTTY) }

func (s *Screen) Err() *Stream { return s.stream(s.Stderr, s.ErrTTY) }

// stream describes an output stream. Colours follow NO_COLOR, CLICOLOR and CLICOLOR_FORCE.
func (s *Screen) stream(out io.Writer, tty bool) *Stream {
	t := &Stream{out: out, utf8: s.utf8()}
	if tty {
		t.Width, t.height = s.Size()
	}
	switch force := s.Getenv("CLICOLOR_FORCE"); {
	case s.Color == "always":
		t.colour = true
	case s.Color == "never":
	case force != "" && force != "0":
		t.colour = true
	default:
		t.colour = tty && s.Getenv("NO_COLOR") == "" && s.Getenv("CLICOLOR") != "0" && s.Getenv("TERM") != "dumb"
	}
	return t
}

// utf8 reports whether text may be UTF-8, by the variables of the locale. Terminals of Windows and macOS show it without them.
func (s *Screen) utf8() bool {
	for _, name := range []string{"LC_ALL", "LC_CTYPE", "LANG"} {
		if v := strings.ToLower(s.Getenv(name)); v != "" {
			return strings.Contains(v, "utf-8") || strings.Contains(v, "utf8")
		}
	}
	return s.GOOS == "windows" || s.GOOS == "darwin"
}

// Say writes a hint or progress for a person to standard error, unless -q was given.
func (s *Screen) Say(format string, args ...any) {
	if !s.Quiet {
		fmt.Fprintln(s.Stderr, s.Err().Text(fmt.Sprintf(format, args...)))
	}
}

// Done reports what a command has changed: in words, or as the view of what was changed.
func (s *Screen) Done(view any, names []string, format string, args ...any) error {
	return s.Show(Answer{Value: view, Names: names, Head: []string{fmt.Sprintf(format, args...)}})
}

// ForPrograms reports whether the output is JSON or YAML.
func (s *Screen) ForPrograms() bool { return s.Format == "json" || s.Format == "yaml" }

// Wide reports whether tables have more columns.
func (s *Screen) Wide() bool { return s.Format == "wide" }

// Show writes an answer in the format that was chosen.
func (s *Screen) Show(a Answer) error {
	switch s.Format {
	case "json":
		return WriteJSON(s.Stdout, a.Value, "  ")
	case "yaml":
		text, err := ToYAML(a.Value)
		if err != nil {
			return err
		}
		_, err = s.Stdout.Write(text)
		return err
	case "name":
		for _, n := range a.Names {
			if _, err := fmt.Fprintln(s.Stdout, n); err != nil {
				return err
			}
		}
		return nil
	}
	return s.Out().Print(s.frame(a)...)
}

func (s *Screen) frame(a Answer) []string {
	out := s.Out()
	var lines []string
	for _, l := range a.Head {
		lines = append(lines, out.overlong(l)...)
	}
	for i, t := range a.tables() {
		if a.Gap && i > 0 {
			lines = append(lines, "")
		}
		lines = append(lines, out.Lines(t)...)
	}
	for _, l := range a.Foot {
		lines = append(lines, out.overlong(l)...)
	}
	return lines
}

// Answer is the output of a command in all formats.
type Answer struct {
	Value any      // for json and yaml: a view, or a task.List
	Names []string // printed with -o name
	Head  []string // lines above the table
	Table Table    // printed with -o table and -o wide
	More  []Table  // below the first table
	Gap   bool     // an empty line between tables
	Foot  []string // lines below the tables
}

// Fact adds a line "name value" to the head. An empty value is left out.
func (a *Answer) Fact(name, value string) {
	if value != "" && value != "-" {
		a.Head = append(a.Head, fmt.Sprintf("  %-10s %s", name, OneLine(value)))
	}
}

func (a *Answer) tables() []Table {
	return slices.DeleteFunc(append([]Table{a.Table}, a.More...), func(t Table) bool { return len(t.Rows) == 0 })
}

// List returns a list in the form in which the API returns lists.
func List[T any](kind string, index uint64, items []T) task.List[T] {
	if items == nil {
		items = []T{}
	}
	return task.List[T]{Kind: kind, Index: index, Items: items}
}

// OneOrList returns a single item by itself, and several as a list.
func OneOrList[T any](kind string, items []T) any {
	if len(items) == 1 {
		return items[0]
	}
	return List(kind, 0, items)
}

func WriteJSON(w io.Writer, v any, indentation string) error {
	e := json.NewEncoder(w)
	e.SetEscapeHTML(false)
	e.SetIndent("", indentation)
	return e.Encode(v)
}

// ToYAML converts a value by way of JSON, so that both formats have the same names in the same order.
func ToYAML(v any) ([]byte, error) {
	var text bytes.Buffer
	if err := WriteJSON(&text, v, ""); err != nil {
		return nil, err
	}
	var n yaml.Node
	if err := yaml.Unmarshal(text.Bytes(), &n); err != nil {
		return nil, err
	}
	return WriteYAML(&n)
}

// WriteYAML writes a document that was read from JSON in the style in which people write YAML.
func WriteYAML(n *yaml.Node) ([]byte, error) {
	plainStyle(n)
	var out bytes.Buffer
	e := yaml.NewEncoder(&out)
	e.SetIndent(2)
	if err := e.Encode(n); err != nil {
		return nil, err
	}
	return out.Bytes(), e.Close()
}

// plainStyle removes the braces and quotes of JSON. The encoder adds quotes where a text would be read as something else.
func plainStyle(n *yaml.Node) {
	n.Style = 0
	for _, c := range n.Content {
		plainStyle(c)
	}
}
