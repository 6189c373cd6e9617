package jobfile

import (
	"errors"
	"fmt"
	"strings"

	"lanjobs/task"
	"lanjobs/task/text/plaintext"
)

// document is the part of a job file that holds one job.
type document struct {
	text   string
	before int // number of lines of the file before it
}

// decode returns the text of a job file, or why it has none. It refuses an oversized file without looking at it.
func decode(data []byte) (string, []task.Diagnostic) {
	f := newDiagnostics(0)
	if len(data) > task.MaxJobFileBytes { // callers stop reading after the limit, so the true size is unknown
		f.whole("", fmt.Sprintf("the job file is too large: it has more than %d KiB", task.MaxJobFileBytes>>10),
			"put long lists into a separate file, as in shards: {lines: FILE}, and many jobs into several files")
		return "", f.all
	}
	text, err := plaintext.Decode(data)
	if bad, ok := errors.AsType[*plaintext.Error](err); ok {
		f.lines = splitLines(strings.ToValidUTF8(text, "\uFFFD"))
		f.add(place{bad.Line, bad.Column, 1}, "", "this line "+bad.What, plaintext.Advice)
	}
	return text, f.all
}

// documents splits a file into YAML documents at each "---" line, which YAML allows nowhere else. Directives such as %YAML 1.2 belong
// to the document after them, and so do the comments at the top of the file. It omits empty documents, unless all are empty.
func documents(text string) []document {
	var out []document
	start, before := 0, 0 // where the current document begins, in bytes and in lines
	add := func(end int) {
		if part := text[start:end]; hasContent(part) {
			out = append(out, document{part, before})
		}
	}
	begun := false // the current document has more than comments and directives
	for n, rest := 0, text; rest != ""; n++ {
		at := len(text) - len(rest)
		var line string
		line, rest = plaintext.CutLine(rest)
		directive := strings.HasPrefix(line, "%YAML ")
		if begun && (directive || isMarker(line)) {
			add(at)
			start = at
			before = n
			begun = false
		}
		begun = begun || !isBlankOrComment(line) && line[0] != '%'
	}
	add(len(text))
	if len(out) == 0 {
		return []document{{text: text}}
	}
	return out
}

func isMarker(line string) bool {
	rest, ok := strings.CutPrefix(line, "---")
	standsAlone := rest == "" || rest[0] == ' ' || rest[0] == '\t'
	return ok && standsAlone
}

func isBlankOrComment(line string) bool {
	line = strings.TrimSpace(line)
	return line == "" || line[0] == '#'
}

// hasContent reports whether a document has more than its markers, blank lines and comments.
func hasContent(part string) bool {
	for _, line := range plaintext.Lines(part) {
		if isMarker(line) {
			line = line[len("---"):]
		}
		if !isBlankOrComment(line) && strings.TrimSpace(line) != "..." {
			return true
		}
	}
	return false
}

// asVersion11 changes the directive %YAML 1.2 to 1.1, the only version that the YAML library accepts. The versions differ mostly in the
// types of unquoted values, and those of a job file come from its schema.
func asVersion11(text string) string {
	for rest := text; rest != ""; {
		at := len(text) - len(rest)
		var line string
		line, rest = plaintext.CutLine(rest)
		if !isBlankOrComment(line) && line[0] != '%' {
			break
		}
		if words := strings.Fields(line); len(words) > 1 && words[0] == "%YAML" && words[1] == "1.2" {
			return text[:at] + strings.Replace(text[at:], "1.2", "1.1", 1)
		}
	}
	return text
}
