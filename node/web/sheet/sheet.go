package sheet

import (
	"bufio"
	"io"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"lanjobs/task/text/lazy"
)

// Cell is a cell of a file. Writer quotes it if its text needs that.
type Cell struct {
	Text     string
	IsQuoted bool // it gets quotes in any case, by which some programs tell a text from a number
}

// String returns the cell as it stands in the file.
func (c Cell) String() string {
	if c.IsQuoted || strings.ContainsAny(c.Text, ",\"\r\n") {
		return `"` + strings.ReplaceAll(c.Text, `"`, `""`) + `"`
	}
	return c.Text
}

// Writer writes rows.
type Writer struct{ out *bufio.Writer }

// ByteOrderMark begins a file for Excel, which does not read UTF-8 without it. Most programs take it for a part of the first cell.
const ByteOrderMark = "\ufeff"

// NewWriter returns a Writer that buffers its rows.
func NewWriter(w io.Writer) *Writer { return &Writer{bufio.NewWriter(w)} }

// Row writes a row. Flush returns its error.
func (w *Writer) Row(cells []Cell) {
	for i, cell := range cells {
		if i > 0 {
			_ = w.out.WriteByte(',')
		}
		_, _ = w.out.WriteString(cell.String())
	}
	_, _ = w.out.WriteString("\r\n")
}

// Flush writes what is buffered, and returns the first error of any write.
func (w *Writer) Flush() error { return w.out.Flush() }

// How many digits of a number a spreadsheet keeps, and how many a program prints of a 64-bit floating-point number.
const keptDigits, floatDigits = 15, 17

var (
	plainNumber  = lazy.Regexp(`^(0|-?[1-9]\d*|-?(0|[1-9]\d*)\.\d*[1-9])$`)
	signedNumber = lazy.Regexp(`^[-+][\d.,]*\d\.?([eE][-+]?\d+)?%?$`)
	fraction     = lazy.Regexp(`^(-?(?:0|[1-9]\d*)\.\d+)(?:[eE][-+]\d\d?)?$|^(-?[1-9])[eE][-+]\d\d?$`)
)

// Text returns a cell that keeps a text as it is written. A number stays a number only if a spreadsheet writes it in the same way, so
// 3.1 does, and 3.10 does not.
func Text(text string) Cell {
	if text == "" || plainNumber().MatchString(text) && digits(text) <= keptDigits {
		return Cell{Text: text}
	}
	text = strings.Map(printable, text)
	return quoted(text, isCommand(text) || isValue(text))
}

// Typed returns a cell for a program. Only a formula gets an apostrophe.
func Typed(text string) Cell {
	text = strings.Map(printable, text)
	return quoted(text, isFormula(text))
}

func quoted(text string, needsApostrophe bool) Cell {
	if needsApostrophe {
		text = "'" + text
	}
	return Cell{Text: text, IsQuoted: true}
}

// Measurement returns a cell for a measured value. Fractions such as 0.910 and 1e-05 stay numbers, so that a column of them can be sorted
// and plotted. Any other value is kept as it is written.
func Measurement(text string) Cell {
	if m := fraction().FindStringSubmatch(text); m != nil && digits(m[1]+m[2]) <= floatDigits {
		return Cell{Text: text}
	}
	return Text(text)
}

// digits counts the significant digits of a decimal number.
func digits(number string) int {
	return len(strings.ReplaceAll(strings.TrimLeft(number, "-0."), ".", ""))
}

// printable replaces a control character with its symbol, such as ␀. With the character itself, a spreadsheet may refuse the whole file.
func printable(r rune) rune {
	const symbols, deleteSymbol = '␀', '␡'
	switch {
	case r == '\t' || r == '\n' || r == '\r':
		return r
	case r < ' ':
		return symbols + r
	case r == '\x7f':
		return deleteSymbol
	case unicode.IsControl(r):
		return unicode.ReplacementChar
	}
	return r
}

// isFormula reports whether a spreadsheet would run a text.
func isFormula(text string) bool {
	text = strings.TrimSpace(text)
	first, size := utf8.DecodeRuneInString(text)
	return strings.ContainsRune(formulaSigns, first) && len(text) > size && !signedNumber().MatchString(text)
}

// formulaSigns are the characters with which a formula begins.
const formulaSigns = "=+-@＝＋－＠"

// isCommand reports whether the start of a text has a meaning for a spreadsheet: a formula, an error such as #N/A, or the mark of a text.
func isCommand(text string) bool {
	first, _ := utf8.DecodeRuneInString(text)
	firstVisible, _ := utf8.DecodeRuneInString(strings.TrimSpace(text))
	return strings.ContainsRune("\t\r\n", first) || strings.ContainsRune(formulaSigns+"#'", firstVisible)
}

// The words that a number, date or time may contain. Names may be abbreviated, and only they can come first.
var (
	dateNames = strings.Fields(`january february march april may june july august september october november december
		monday tuesday wednesday thursday friday saturday sunday`)
	valueWords = strings.Fields("am pm a p e t z st nd rd th 年 月 日")
)

// isValue reports whether a spreadsheet may take a text for a truth value, number, date or time.
func isValue(text string) bool {
	text = strings.ToLower(strings.TrimSpace(text))
	if !strings.ContainsFunc(text, unicode.IsDigit) {
		return text == "true" || text == "false"
	}
	for i, word := range strings.FieldsFunc(text, func(r rune) bool { return !unicode.IsLetter(r) }) {
		comesFirst := i == 0 && strings.HasPrefix(text, word)
		if !isDateName(word) && (comesFirst || !slices.Contains(valueWords, word)) {
			return false
		}
	}
	return true
}

func isDateName(word string) bool {
	return len(word) >= 3 && slices.ContainsFunc(dateNames, func(name string) bool { return strings.HasPrefix(name, word) })
}
