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
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
)

// Screen shows the output of a command: data on standard output, questions on standard error. Package report writes hints and progress.
type Screen struct {
	Stdout, Stderr io.Writer
	OutTTY, ErrTTY bool                       // whether standard output and standard error are terminals
	OutPipe        bool                       // standard output is a pipe, whose reader may print to the terminal
	OutLog         bool                       // standard output cannot be data: it is discarded, or goes to the same place as standard error
	ErrJoinsOut    bool                       // standard error goes to the same place as standard output
	Scripted       bool                       // no interactive shell has started this command, so a program may read the terminal
	Background     func() bool                // if not nil, reports whether the shell has put this command in the background
	Size           func() (columns, rows int) // returns the size of the terminal, or zeros if it is unknown
	Getenv         func(string) string
	GOOS           string
	Clock          task.Clock

	Format   string // the value of --output: table, wide, json, yaml or name
	Color    string // the value of --color: auto, always or never
	Quiet    bool   // --quiet was given
	Verbose  bool   // --verbose was given
	Watching bool   // --watch was given
	// Target has --data-dir or --cluster with its value, if it was typed. The commands that a message suggests get it too.
	Target []string

	status *StatusLine
}

func (s *Screen) Out() *Stream { return s.stream(s.OutTTY) }

func (s *Screen) Err() *Stream { return s.stream(s.ErrTTY) }

// Write writes text to standard output unchanged.
func (s *Screen) Write(text string) error {
	_, err := io.WriteString(s.Stdout, text)
	return err
}

// Print writes lines to standard output.
func (s *Screen) Print(lines ...string) error {
	if len(lines) == 0 {
		return nil
	}
	return s.Write(paste.Plain(strings.Join(lines, "\n")) + "\n")
}

// stream returns the formatter for an output stream. It honours NO_COLOR, CLICOLOR and CLICOLOR_FORCE.
func (s *Screen) stream(tty bool) *Stream {
	t := &Stream{utf8: s.utf8(), target: s.Target}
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

// utf8 reports whether the locale supports UTF-8. If no locale is set, it assumes UTF-8 on Windows and macOS only.
func (s *Screen) utf8() bool {
	for _, name := range []string{"LC_ALL", "LC_CTYPE", "LANG"} {
		if v := strings.ToLower(s.Getenv(name)); v != "" {
			return strings.Contains(v, "utf-8") || strings.Contains(v, "utf8")
		}
	}
	return s.GOOS == "windows" || s.GOOS == "darwin"
}

// CalmOut reports whether standard output gets the calm form: a person reads it at a terminal, and has asked for neither details nor a format.
func (s *Screen) CalmOut() bool {
	isDefaultFormat := s.Format == "" || s.Format == "table"
	return s.OutTTY && !s.Verbose && isDefaultFormat
}

// MayFold reports whether a long list may leave out rows. A script that has a terminal, as over ssh -t, may search the list for any row.
func (s *Screen) MayFold() bool { return s.CalmOut() && !s.Scripted }

// WrapError fits the text of an error to a terminal. A file or pipe gets its lines unchanged.
func (s *Screen) WrapError(text string) string {
	if !s.ErrTTY {
		return paste.Plain(s.Err().aimed(text))
	}
	return strings.Join(s.Err().Wrap(text), "\n")
}

// Ask writes a question to standard error, and leaves the cursor behind it.
func (s *Screen) Ask(format string, args ...any) {
	fmt.Fprint(s.Stderr, strings.Join(s.Err().Wrap(fmt.Sprintf(format, args...)), "\n")+" ")
}

// Done prints a message about a successful change. With -o json, yaml or name, it prints the changed object instead.
func (s *Screen) Done(view any, names []string, format string, args ...any) error {
	return s.Show(Answer{Value: view, Names: names, Head: []string{fmt.Sprintf(format, args...)}})
}

// ForPrograms reports whether the output is JSON or YAML.
func (s *Screen) ForPrograms() bool { return s.Format == "json" || s.Format == "yaml" }

// Wide reports whether -o wide was given, which adds columns to tables.
func (s *Screen) Wide() bool { return s.Format == "wide" }

// Show prints the output of a command in the format chosen with --output.
func (s *Screen) Show(a Answer) error {
	switch s.Format {
	case "json":
		return WriteJSON(s.Stdout, a.Value, "  ")
	case "yaml":
		text, err := ToYAML(a.Value)
		if err != nil {
			return err
		}
		return s.Write(string(text))
	case "name":
		return s.Print(a.Names...)
	}
	return s.Print(s.frame(a)...)
}

func (s *Screen) frame(a Answer) []string {
	out := s.Out()
	var lines []string
	add := func(texts ...string) {
		for _, text := range texts {
			lines = append(lines, out.Wrap(text)...)
		}
	}
	title := min(len(a.Head), 1)
	add(a.Head[:title]...)
	if len(a.Top.Rows) > 0 {
		lines = append(lines, out.Lines(s.forReader(a.Top))...)
		lines = append(lines, "")
	}
	add(a.Head[title:]...)
	for i, t := range a.tables() {
		if a.Gap && i > 0 {
			lines = append(lines, "")
		}
		lines = append(lines, out.Lines(s.forReader(t))...)
	}
	if len(a.Table.Rows) == 0 && a.Empty != "" {
		add(a.Empty)
	}
	add(a.Foot...)
	return lines
}

// taskHeadings are what a person reads in place of the released headings, which scripts may use to find a column.
var taskHeadings = map[string]string{"SHARD": "TASK", "SHARDS": "TASKS"}

// forReader returns a table with the headings for whoever reads standard output.
func (s *Screen) forReader(t Table) Table {
	if !s.CalmOut() {
		return t
	}
	t.Head = slices.Clone(t.Head)
	for i, heading := range t.Head {
		forPeople, differs := taskHeadings[heading]
		if differs {
			t.Head[i] = forPeople
		}
	}
	return t
}

// Answer is the output of a command in all formats.
type Answer struct {
	Value any      // printed with -o json and -o yaml
	Names []string // printed with -o name
	Head  []string // lines above the table
	Top   Table    // printed below the first line of Head
	Table Table    // printed with -o table and -o wide
	More  []Table  // further tables, printed below the first
	Gap   bool     // print an empty line between tables
	Foot  []string // lines below the tables
	Empty string   // printed instead of Table if that has no rows
}

// Fact adds a line with a name and a value above the table. It does nothing if the value is empty.
func (a *Answer) Fact(name, value string) {
	if value != "" && value != "-" {
		a.Head = append(a.Head, fmt.Sprintf("  %-10s %s", name, OneLine(value)))
	}
}

func (a *Answer) tables() []Table {
	return slices.DeleteFunc(append([]Table{a.Table}, a.More...), func(t Table) bool { return len(t.Rows) == 0 })
}

// Add appends an item to a list: its name for -o name, and its row in the table.
func (a *Answer) Add(name string, row ...any) {
	a.Names = append(a.Names, name)
	a.Table.Add(row...)
}

// List wraps items in the JSON envelope that the API uses for lists.
func List[T any](kind string, index uint64, items []T) apitype.List[T] {
	if items == nil {
		items = []T{}
	}
	return apitype.List[T]{Kind: kind, Index: index, Items: items}
}

// OneOrList returns a single item by itself, and several as a list.
func OneOrList[T any](kind string, items []T) any {
	if len(items) == 1 {
		return items[0]
	}
	return List(kind, 0, items)
}

func WriteJSON(w io.Writer, v any, indentation string) error {
	var text bytes.Buffer
	e := json.NewEncoder(&text)
	e.SetEscapeHTML(false)
	e.SetIndent("", indentation)
	if err := e.Encode(v); err != nil {
		return err
	}
	_, err := w.Write(paste.PlainJSON(text.Bytes()))
	return err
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

// WriteYAML encodes a document that was parsed from JSON as block-style YAML.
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

// plainStyle removes JSON's braces and quotes from a YAML tree. The encoder adds quotes again where a string would be ambiguous.
func plainStyle(n *yaml.Node) {
	n.Style = 0
	for _, c := range n.Content {
		plainStyle(c)
	}
}
