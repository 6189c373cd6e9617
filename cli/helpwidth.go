package cli

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"lanjobs/cli/terminal/screen"
	"lanjobs/task/text/lazy"
)

// The layout of help, in columns.
const (
	helpWidth = 80
	// minDescription is the least room for a description beside its term. With less, it goes below the term, and is indented by belowIndent.
	minDescription = 32
	belowIndent    = 4
)

// foldHelp fits a help text into helpWidth columns, so that its source may have lines of any length. Lines that fit stay as they are. A longer
// line flows into the following lines of its sentence. Two spaces or the mark of a list start a description, whose lines stand below each other.
func foldHelp(text string) string {
	var out []string
	for lines := strings.Split(text, "\n"); len(lines) > 0; {
		line := lines[0]
		lines = lines[1:]
		if screen.ASCIIWidth(line) <= helpWidth {
			out = append(out, line)
			continue
		}
		term := termOf().FindString(line)
		words, indent := line[len(term):], strings.Repeat(" ", utf8.RuneCountInString(term))
		for len(lines) > 0 && continues(words, lines[0], indent) {
			words, lines = words+" "+lines[0][len(indent):], lines[1:]
		}
		if len(indent) > helpWidth-minDescription {
			if strings.TrimSpace(term) != "" {
				out = append(out, strings.TrimRight(term, " "))
			}
			indent = strings.Repeat(" ", min(len(term)-len(strings.TrimLeft(term, " ")), belowIndent)+belowIndent)
			term = indent
		}
		if comment, ok := strings.CutPrefix(words, "# "); ok {
			words = comment
			term = term + "# "
			indent = indent + "# "
		}
		out = append(out, fillHelp(words, term, indent)...)
	}
	return strings.Join(out, "\n")
}

// termOf matches the start of a line, before the words that may wrap: an indented term with its gap, the mark of a list, or only the indentation.
var termOf = lazy.Regexp(`^( +(- |\d\. |\S.*?  +)| *)`)

// continues reports whether the next line goes on with the sentence in words.
func continues(words, next, indent string) bool {
	rest, aligned := strings.CutPrefix(next, indent)
	if !aligned || rest == "" || termOf().FindString(next) != indent {
		return false
	}
	first, _ := utf8.DecodeRuneInString(rest)
	last := words[strings.LastIndexByte(words, ' ')+1:]
	afterSmallWord := len(last) <= 4 && !strings.ContainsFunc(last, func(r rune) bool { return !unicode.IsLower(r) })
	return !strings.HasSuffix(words, ".") && (!unicode.IsUpper(first) || afterSmallWord)
}

// fillHelp breaks a text into lines of the help's width. They also fit where "…" is written as three dots.
func fillHelp(words, first, others string) (lines []string) {
	for spare := 0; spare < 8; spare += 2 {
		lines = screen.Fill(words, helpWidth-spare, first, others)
		widest := 0
		for _, line := range lines {
			widest = max(widest, screen.ASCIIWidth(line))
		}
		if widest <= helpWidth {
			break
		}
	}
	return lines
}
