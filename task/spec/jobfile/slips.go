package jobfile

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	yaml "go.yaml.in/yaml/v4"

	"lanjobs/task"
	"lanjobs/task/text/lazy"
	"lanjobs/task/text/names"
	"lanjobs/task/text/plaintext"
)

// This file finds text that YAML reads differently from how a person does: comments, commas and characters that only look like spaces.

// jsonComment returns the offset of the first // or /* comment in a text that is otherwise JSON, or -1. YAML would read the comment as a
// part of the next key.
func jsonComment(text string) int {
	first := -1
	var bare []byte // the text without comments and without commas before a closing bracket
	for i, quoted := 0, false; i < len(text); i++ {
		c, end := text[i], -1
		switch {
		case quoted && c == '\\' && i+1 < len(text):
			bare = append(bare, c)
			i++
		case c == '"':
			quoted = !quoted
		case quoted:
		case c == '}' || c == ']':
			bare = bytes.TrimSuffix(bytes.TrimRight(bare, " \t\r\n"), []byte(","))
		case strings.HasPrefix(text[i:], "//"):
			line, _ := plaintext.CutLine(text[i:])
			end = i + len(line)
		case strings.HasPrefix(text[i:], "/*"):
			_, rest, _ := strings.Cut(text[i+2:], "*/")
			end = len(text) - len(rest)
		}
		if end < 0 {
			bare = append(bare, text[i])
			continue
		}
		if first < 0 {
			first = i
		}
		i = end - 1
	}
	if first < 0 || !json.Valid(bare) {
		return -1
	}
	return first
}

// lineStart matches the part of a line in which YAML needs plain spaces: the indentation, dashes, and the blanks after the first key.
var lineStart = lazy.Regexp(`(?m)^[-\t\p{Zs}\x{200B}\x{FEFF}]*(?:"?[\w.-]+"?\p{Zs}*:[\t\p{Zs}\x{200B}]*)?`)

func isFalseSpace(r rune) bool { return r >= utf8.RuneSelf }

// blameFalseSpaces replaces the errors of a document if they come from characters such as the no-break space, which text from a web page
// or a word processor has. The errors of the parser would point at other lines. It loads the document again to be sure of the cause.
func blameFalseSpaces(found *diagnostics, name string, d document, o *Options) *diagnostics {
	mended := d
	mended.text = lineStart().ReplaceAllStringFunc(d.text, func(start string) string {
		return strings.Map(func(r rune) rune {
			switch {
			case r == '\u200B' || r == '\uFEFF':
				return -1
			case isFalseSpace(r):
				return ' '
			}
			return r
		}, start)
	})
	if mended.text == d.text {
		return found
	}
	again := newDiagnostics(d.before)
	readJob(again, name, mended.text, o)
	if slices.EqualFunc(found.all, again.all, func(a, b task.Diagnostic) bool { return a.Line == b.Line && a.Message == b.Message }) {
		return found
	}
	spaces := newDiagnostics(d.before)
	spaces.lines = splitLines(d.text)
	for i, line := range spaces.lines {
		start := lineStart().FindString(line)
		if at := strings.IndexFunc(start, isFalseSpace); at >= 0 {
			spaces.add(place{d.before + i + 1, 1 + utf8.RuneCountInString(start[:at]), 1}, "", "here is "+names.Hidden(start[at:]), "delete it, or type a plain space instead")
		}
	}
	return spaces
}

// falseSpaceInScript records a note if a script has a no-break space, at which no shell separates words.
func (w *walker) falseSpaceInScript(n *yaml.Node) {
	for _, line := range plaintext.Lines(n.Value) {
		if at := strings.IndexRune(line, '\u00A0'); at >= 0 {
			w.remarks.addSlip(fmt.Sprintf("%s in run has %s, which does not separate words. Type a plain space if one is meant", names.Quote(line), names.Hidden(line[at:])))
			return
		}
	}
}

// cutByComma checks whether an entry of a map in braces is really the end of the value before it, as the 5 in {RATE: 1,5}. It records
// an error if no variable could have that name, and otherwise a note.
func (w *walker) cutByComma(k *key, before, e entry, path string) (refused bool) {
	left, key := before.value, e.key
	// An entry without a colon has an empty value that begins right after its key, or after one space.
	hasNoColon := e.value.Line != key.Line || e.value.Column <= key.Column+utf8.RuneCountInString(e.name)+1
	bare := key.Style == 0 && empty(e.value) && hasNoColon
	if !bare || left.Kind != yaml.ScalarNode || left.Style != 0 || empty(left) || left.Line != key.Line {
		return false
	}
	comma := ","
	if key.Column > left.Column+utf8.RuneCountInString(left.Value)+1 {
		comma = ", "
	}
	message := fmt.Sprintf("the comma ends the value of %s, so %s is a name without a value", before.name, names.Quote(e.name))
	hint := fmt.Sprintf("if it belongs to the value, write %s: %s", before.name, names.Quote(left.Value+comma+e.name))
	if k.name == "env" && !names.ValidVariable(e.name) {
		w.diags.addAt(key, path, message, hint)
		return true
	}
	w.remarks.addSlip(fmt.Sprintf("%s (line %d); %s", message, key.Line, hint))
	return false
}

// cutByComment records a note if YAML reads the end of a script, an argument or an item as a comment although it does not look like
// one: no space follows the #, or it stands between quotes.
func (w *walker) cutByComment(n *yaml.Node, field string) {
	if n.Style != 0 || n.LineComment == "" || !slices.Contains([]string{"run", "command", "shards.items"}, field) {
		return
	}
	comment := strings.TrimSpace(n.LineComment)
	if !strings.HasSuffix(strings.TrimSpace(strings.TrimSuffix(w.diags.line(n.Line), comment)), n.Value) {
		return // a bracket or a comma has ended the value
	}
	splits := func(quote string) bool {
		return strings.Count(n.Value, quote)%2 == 1 && strings.Contains(comment, quote)
	}
	lacksSpace := len(comment) > 1 && !strings.ContainsAny(comment[1:2], " \t#")
	if lacksSpace || splits(`"`) || splits("'") {
		fix := "put the whole text in quotes"
		if field == "run" {
			fix = "write  run: |  and the script below it, with the # between quotes"
		}
		w.remarks.addSlip(fmt.Sprintf("%s is a comment, not a part of %s (line %d). If it is meant, %s", names.Quote(comment), field, n.Line, fix))
	}
}
