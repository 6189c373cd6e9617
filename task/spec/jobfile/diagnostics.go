package jobfile

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/mattn/go-runewidth"
	yaml "go.yaml.in/yaml/v4"

	"lanjobs/task"
	"lanjobs/task/text/wording"
)

// maxDiagnostics limits how many errors are reported for one job file. Users fix the first ones and try again.
const maxDiagnostics = 100

const andMore = "and more"

// longestExcerpt is the longest line that is shown with its error, in characters. In longer ones the underline would be outside the screen.
const longestExcerpt = 200

type place struct{ line, column, width int }

// diagnostics collects the errors of one job, each with its place in the file or its --set flag.
type diagnostics struct {
	fromFlags bool // Options.FromFlags
	timesFrom TimesFrom

	lines  []string // lines of the document
	before int      // number of lines of the file before the document
	all    []task.Diagnostic
	more   bool // the file has more than maxDiagnostics errors
	seen   map[string]bool
	bad    map[string]bool // paths with an error; errors that follow from them are not reported

	places keyPlaces
	flags  map[*yaml.Node]typedFlag // the nodes that come from --set, and not from the file
}

func newDiagnostics(before int) *diagnostics {
	return &diagnostics{before: before, places: keyPlaces{}, seen: map[string]bool{}, bad: map[string]bool{}, flags: map[*yaml.Node]typedFlag{}}
}

func (d *diagnostics) add(p place, path, message, suggestion string) {
	// Report an error only once if two stages use the same text through a YAML alias.
	id := fmt.Sprint(p.line, p.column, message)
	switch {
	case d.seen[id]:
		return
	case d.full():
		d.more = true
		return
	case path != "":
		d.bad[path] = true
	}
	d.seen[id] = true
	n := task.Diagnostic{Line: p.line, Column: p.column, Path: path, Message: message, Suggestion: suggestion}
	if line := d.line(p.line); p.line > 0 && utf8.RuneCountInString(line) <= longestExcerpt {
		n.Excerpt, n.Width = line, max(p.width, 1)
	}
	d.all = append(d.all, n)
}

// full reports whether maxDiagnostics errors were recorded, so that checking can stop.
func (d *diagnostics) full() bool { return len(d.all) >= maxDiagnostics }

// dropsNext reports whether there is no room for an error that the caller has found. The list then ends with "and more".
func (d *diagnostics) dropsNext() bool {
	d.more = d.more || d.full()
	return d.full()
}

func (d *diagnostics) count() int { return len(d.all) }

// addAt records an error at a YAML node, or at the --set flag that the node comes from.
func (d *diagnostics) addAt(n *yaml.Node, path, message, suggestion string) {
	if flag, is := d.flags[n]; is {
		d.refuseFlag(flag, message, suggestion)
		if path != "" {
			d.bad[path] = true
		}
		return
	}
	if colon, found := d.wideColonOf(n); found {
		d.add(colon.at, path, wideColonMessage, colon.suggestion())
		return
	}
	p := place{n.Line, n.Column, 1}
	if !d.full() {
		p = placeOf(n, d.line(n.Line))
	}
	d.add(p, path, message, suggestion)
}

// whole records an error that has no place in the file.
func (d *diagnostics) whole(path, message, suggestion string) {
	d.add(place{}, path, message, suggestion)
}

// refuse records an error about the key at path, which must be in the file.
func (d *diagnostics) refuse(path, message, suggestion string) {
	d.addAt(d.places[path], path, message, suggestion)
}

func (d *diagnostics) mistyped(n *yaml.Node, path, message string, k *key) {
	d.addAt(n, path, message, like(k))
}

// refuseValue records an error about the value of a parameter.
func (d *diagnostics) refuseValue(name, message, suggestion string) {
	d.whole(task.ParamField+name, message, suggestion)
}

func (d *diagnostics) refuseEmpty(path string) {
	before := len(d.all)
	d.refuse(path, "the list is empty now, which a schedule allows", "")
	if len(d.all) > before {
		d.all[before].NoItems = true
	}
}

// line returns a line of the file. The first one has number 1. Lines of other documents are empty.
func (d *diagnostics) line(n int) string {
	n -= d.before
	if n < 1 || n > len(d.lines) {
		return ""
	}
	return strings.TrimRight(d.lines[n-1], " \t")
}

// blame marks the key at path as wrong without a message, because another error explains it.
func (d *diagnostics) blame(path string) { d.bad[path] = true }

// blamedExactly is like blamed, but ignores parents and children.
func (d *diagnostics) blamedExactly(path string) bool { return d.bad[path] }

// blamed reports whether an error was already recorded for the YAML key at path, or for one of its parents or children.
func (d *diagnostics) blamed(path string) bool {
	for b := range d.bad {
		if within(path, b) || within(b, path) {
			return true
		}
	}
	return false
}

// within reports whether the key path equals outer or is nested in it, as retry.max is in retry.
func within(path, outer string) bool {
	rest, ok := strings.CutPrefix(path, outer)
	endsAtKey := rest == "" || outer == "" || rest[0] == '.' || rest[0] == '['
	return ok && endsAtKey
}

func (d *diagnostics) sorted() []task.Diagnostic {
	slices.SortStableFunc(d.all, func(a, b task.Diagnostic) int {
		return cmp.Or(cmp.Compare(a.Line, b.Line), cmp.Compare(a.Column, b.Column))
	})
	if d.more {
		d.all = append(d.all, task.Diagnostic{Message: andMore})
	}
	return d.all
}

// OnlyEmpty reports whether all that is wrong with a job is that its list is empty now. See Options.Repeated.
func OnlyEmpty(diags []task.Diagnostic) bool {
	return len(diags) > 0 && !slices.ContainsFunc(diags, func(d task.Diagnostic) bool { return !d.NoItems })
}

// Render formats errors for people: file:line:column, the error, the line with the place underlined, and what to write instead.
func Render(name string, diags []task.Diagnostic) string {
	var b strings.Builder
	for _, d := range diags {
		b.WriteString(name)
		if d.Line > 0 {
			fmt.Fprintf(&b, ":%d:%d", d.Line, d.Column)
		}
		fmt.Fprintf(&b, ": %s\n", d.Message)
		if d.Line > 0 && d.Excerpt != "" {
			fmt.Fprintf(&b, "%5d | %s\n", d.Line, visible(d.Excerpt))
			fmt.Fprintf(&b, "      | %s\n", underline(d))
		}
		if d.Suggestion != "" {
			fmt.Fprintf(&b, "        %s\n", d.Suggestion)
		}
	}
	if name == "-" {
		name = "standard input"
	}
	count := wording.Count(len(diags), "problem")
	if n := len(diags); n > 0 && diags[n-1].Message == andMore {
		count = fmt.Sprintf("More than %d problems", n-1)
	}
	fmt.Fprintf(&b, "%s in %s; nothing was submitted.\n", count, name)
	return b.String()
}

// visible replaces each invisible or control character, except tab, by U+FFFD. Otherwise a malicious job file could move the
// cursor or change the writing direction in an error message.
func visible(s string) string {
	return strings.Map(func(r rune) rune {
		if r == '\t' || unicode.IsGraphic(r) {
			return r
		}
		return '\uFFFD'
	}, s)
}

// terminal measures the width of characters in terminal columns.
var terminal = runewidth.Condition{StrictEmojiNeutral: true}

// underline returns the "^~~~" line that points at an error in a quoted line of the job file. It allows for tabs and wide
// characters.
func underline(d task.Diagnostic) string {
	var before, under strings.Builder
	column := 0
	for _, r := range visible(d.Excerpt) {
		column++
		if column >= d.Column+d.Width {
			break
		}
		switch {
		case column >= d.Column:
			under.WriteString(strings.Repeat("~", terminal.RuneWidth(r)))
		case r == '\t':
			before.WriteByte('\t')
		default:
			before.WriteString(strings.Repeat(" ", terminal.RuneWidth(r)))
		}
	}
	before.WriteString(strings.Repeat(" ", max(d.Column-1-column, 0))) // the error's column may be past the end of the line
	return before.String() + "^" + strings.TrimPrefix(under.String(), "~")
}
