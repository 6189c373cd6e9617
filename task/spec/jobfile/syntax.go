package jobfile

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	yaml "go.yaml.in/yaml/v4"
	"go.yaml.in/yaml/v4/plugin/loaderlimits"

	"lanjobs/task/text/names"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/plaintext"
)

// maxDepth bounds the nesting of lists and maps. A job file needs 5 levels.
const maxDepth = 100

const emptyHint = "the smallest job file has two lines:  name: hello  and  run: echo hi"

// parser turns the text of a job file into a YAML tree, and follows its aliases and merges. It knows nothing of the schema.
type parser struct{ diags *diagnostics }

// topLevel returns the map that a text consists of, or nil after an error. Its aliases are safe to follow.
func (p parser) topLevel(text string) *yaml.Node {
	root := p.tree([]byte(text))
	if root == nil || !p.checkAliases(root) {
		return nil
	}
	if deref(root).Kind != yaml.MappingNode {
		p.diags.addAt(root, "", "a job file is a map of keys with values", emptyHint)
		return nil
	}
	return root
}

// tree parses a text and returns the root node of its only YAML document, or nil after an error. Nodes have the line numbers of the file.
func (p parser) tree(data []byte) *yaml.Node {
	text := strings.TrimPrefix(string(data), "\uFEFF") // the stored source of a job may begin with a byte-order mark
	data = joinSurrogates([]byte(asVersion11(text)))
	p.diags.lines = splitLines(string(data))
	if !p.readable(text) {
		return nil
	}
	if at := jsonComment(text); at >= 0 {
		p.diags.add(p.placeAt(text, at, 2), "", "JSON has no comments", "remove the comment, or begin each of its lines with #")
		return nil
	}
	loader, err := yaml.NewLoader(bytes.NewReader(data), yaml.WithUniqueKeys(false),
		yaml.WithPlugin(loaderlimits.New(loaderlimits.DepthValue(maxDepth))))
	if err != nil {
		p.diags.whole("", err.Error(), "")
		return nil
	}
	var doc, second yaml.Node
	if err := loader.Load(&doc); err != nil {
		p.syntax(err)
		return nil
	}
	switch err := loader.Load(&second); {
	case err == nil:
		p.diags.add(place{p.diags.before + second.Line, 1, 3}, "", "a second job begins here, but only one is allowed", "for several jobs: "+paste.Command("lanjobs submit FILE"))
		return nil
	case !errors.Is(err, io.EOF):
		p.syntax(err)
		return nil
	}
	if len(doc.Content) != 1 || isNull(doc.Content[0]) {
		p.diags.whole("", "the file is empty", emptyHint)
		return nil
	}
	moveDown(&doc, p.diags.before)
	return doc.Content[0]
}

// moveDown adds a number of lines to the position of a YAML node and of all nodes in it.
func moveDown(n *yaml.Node, lines int) {
	n.Line += lines
	for _, c := range n.Content {
		moveDown(c, lines)
	}
}

// placeAt returns the place in the file of a byte offset in the document.
func (p parser) placeAt(text string, offset, width int) place {
	line, column := plaintext.Position(text, offset)
	return place{p.diags.before + line, column, width}
}

// readable records an error for characters that YAML forbids. The YAML library would refuse them without giving their position.
func (p parser) readable(text string) bool {
	for i, r := range text {
		isControl := r < ' ' && r != '\t' && r != '\n' && r != '\r'
		if isControl || r == 0xFFFE || r == 0xFFFF {
			p.diags.add(p.placeAt(text, i, 1), "", fmt.Sprintf("control character U+%04X here", r), "")
			return false
		}
	}
	return true
}

var lineBreaks = strings.NewReplacer("\r\n", "\n", "\r", "\n", "\u0085", "\n", "\u2028", "\n", "\u2029", "\n")

// splitLines splits text at every kind of line break in YAML 1.1, as the YAML library does.
func splitLines(s string) []string { return strings.Split(lineBreaks.Replace(s), "\n") }

// joinSurrogates replaces pairs of escapes for one character ("\ud83d\ude00") by that character. Many JSON writers use them for characters
// beyond U+FFFF, but YAML readers do not support them.
func joinSurrogates(data []byte) []byte {
	if !bytes.HasPrefix(bytes.TrimSpace(data), []byte("{")) || !bytes.Contains(data, []byte(`\u`)) || !json.Valid(data) {
		return data
	}
	var out bytes.Buffer
	for i := 0; i < len(data); {
		if data[i] != '\\' {
			out.WriteByte(data[i])
			i++
			continue
		}
		if r := utf16.DecodeRune(escape(data[i:]), escape(data[min(i+6, len(data)):])); r != utf8.RuneError {
			out.WriteRune(r)
			i += 12
			continue
		}
		out.Write(data[i : i+2]) // in valid JSON, another byte always follows a backslash
		i += 2
	}
	return out.Bytes()
}

// escape parses \uXXXX; it returns -1 for other text.
func escape(b []byte) rune {
	if len(b) < 6 || b[0] != '\\' || b[1] != 'u' {
		return -1
	}
	var r rune
	if _, err := fmt.Sscanf(string(b[2:6]), "%04x", &r); err != nil {
		return -1
	}
	return r
}

// syntax reports an error of the YAML library. It replaces the most common messages, which describe the state of the parser, by plain ones.
func (p parser) syntax(err error) {
	e, ok := errors.AsType[*yaml.LoadError](err)
	if !ok || e.Mark.Line == 0 {
		if strings.Contains(err.Error(), "no documents") || errors.Is(err, io.EOF) {
			p.diags.whole("", "the file is empty", emptyHint)
			return
		}
		p.diags.whole("", "not YAML: "+err.Error(), "")
		return
	}
	context := place{p.diags.before + e.ContextMark.Line, e.ContextMark.Column, 1}
	at := place{p.diags.before + e.Mark.Line, e.Mark.Column, 1}
	message := e.Message
	suggestion := ""
	line := p.diags.line(at.line)
	indent := line[:len(line)-len(strings.TrimLeft(line, " \t"))]
	has := func(s string) bool { return strings.Contains(e.Message, s) }
	var colon wideColon
	var isWide bool
	switch {
	case has("could not find expected ':'"):
		colon, isWide = p.diags.wideColonIn(context.line)
	case has("mapping values are not allowed"), has("did not find expected <document start>"):
		colon, isWide = p.diags.wideColonBefore(at.line)
	}
	switch {
	case isWide:
		at = colon.at
		message = wideColonMessage
		suggestion = colon.suggestion()
	case strings.Contains(indent, "\t"):
		at.column = 1 + strings.IndexByte(indent, '\t')
		message = "a tab in the indentation; YAML indents with spaces only"
		suggestion = "write spaces instead of the tab"
	case strings.HasPrefix(line, "```"):
		message, suggestion = "this line marks a block of code in Markdown, and is not YAML", "delete the lines that begin with ```"
	case has("mapping values are not allowed"):
		message, suggestion = `unexpected ":" here`, `a text with ": " in it needs quotes around it; a new key needs a line of its own, indented like its neighbours`
	case has("could not find expected ':'"):
		at = context
		message, suggestion = `this key has no ":" after it`, `write "key: value"; further lines of a text must be indented more than its key`
		if key, value, ok := strings.Cut(strings.TrimSpace(p.diags.line(at.line)), ":"); ok && value != "" && value[0] != ' ' && names.ValidLabel(key) {
			message, suggestion = `no space after the ":" here`, fmt.Sprintf("write %s: %s", key, value)
		}
	case has("did not find expected key"):
		message, suggestion = "this line does not fit the YAML structure of the lines above", "give all keys of a map the same indentation"
		if before := []rune(line)[:min(max(at.column-1, 0), utf8.RuneCountInString(line))]; strings.HasSuffix(string(before), "'") || strings.HasSuffix(string(before), `"`) {
			message, suggestion = "unexpected text after the closing quote", `inside '…' write '' for one ', inside "…" write \" for one "; or use a block: a | and the text below it, indented`
		}
	case has("unexpected end of stream"):
		at = context
		message, suggestion = "this quote is never closed", "add the same quote where the text ends"
	case has("did not find expected ',' or"):
		message = fmt.Sprintf("the list or map that was opened at line %d is not closed, or a comma is missing", context.line)
		suggestion = "a text with , [ ] { } in it needs quotes around it"
	case has("did not find expected node content"):
		message, suggestion = "something is missing here: a value, or the end of a list or map", "write the value, or close the list with ] and the map with }"
	case has("did not find expected alphabetic or numeric character"):
		at = context
		message, suggestion = "an unquoted value cannot begin with * or &, which YAML uses for aliases and anchors", `put the text in quotes, as in cron: "*/5 * * * *"`
	case has("cannot start any token"):
		message, suggestion = "an unquoted value cannot begin with this character", "put the text in quotes"
	case has("unknown anchor"):
		message, suggestion = strings.ReplaceAll(e.Message, "'", `"`), "put the text in quotes if the * is meant; an anchor (&name) must be defined before it is used"
	case has("exceeded max depth"):
		message = fmt.Sprintf("lists and maps are nested more than %d deep", maxDepth)
	case has("hexadecimal number"), has("unknown escape character"):
		message, suggestion = `a \ in double quotes begins an escape sequence, and this one is invalid`, `write the text in single quotes: 'C:\Users\anna'`
	case has("invalid Unicode character escape"):
		message = "this escape sequence is not a valid Unicode character"
	case has("incompatible YAML document"):
		message, suggestion = "this YAML version is not known", "remove the line %YAML"
	}
	p.diags.add(at, "", message, suggestion)
}
