package plaintext

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"iter"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

const byteOrderMark = "\uFEFF"

// Advice tells the user how to fix a file that Decode refuses.
const Advice = "save the file as UTF-8"

// Error says where a file stops being text. Its message quotes nothing of the file, which may hold secrets.
type Error struct {
	Line, Column int    // both begin at 1; Column counts characters
	What         string // reads well after "line 3"
}

func (e *Error) Error() string { return fmt.Sprintf("line %d %s", e.Line, e.What) }

func errorAt(text string, offset int, what string) error {
	line, column := Position(text, offset)
	return &Error{line, column, what}
}

// Decode returns the text of a file as UTF-8 without a byte-order mark. It leaves line ends as they are.
//
// Any error is an *Error. Decode then still returns the text, so that the caller can show the line.
func Decode(data []byte) (string, error) {
	text, err := DecodeLoosely(data)
	if err != nil {
		return text, err
	}
	for i, r := range text {
		switch {
		case r == 0:
			return text, errorAt(text, i, "has a NUL character, as in UTF-16 without a byte-order mark")
		case r == utf8.RuneError && !strings.HasPrefix(text[i:], string(utf8.RuneError)):
			return text, errorAt(text, i, "is not UTF-8")
		}
	}
	return text, nil
}

// DecodeLoosely is like Decode, but refuses only damaged UTF-16. It is for callers that check each value with names.Unfit, so that a comment
// may have any bytes.
func DecodeLoosely(data []byte) (string, error) {
	const damaged = "is not UTF-16, although the file begins as UTF-16"
	decoded, _, _ := transform.Bytes(unicode.BOMOverride(transform.Nop), data) // it never fails, but writes U+FFFD for bad UTF-16
	text := string(decoded)
	isLittleEndian := bytes.HasPrefix(data, []byte{0xff, 0xfe})
	isBigEndian := bytes.HasPrefix(data, []byte{0xfe, 0xff})
	if !isLittleEndian && !isBigEndian {
		return text, nil
	}
	if i := strings.Index(text, string(utf8.RuneError)); i >= 0 {
		return text, errorAt(text, i, damaged)
	}
	if isLittleEndian && endsWithByteLine(data) {
		return text, errorAt(text, len(text), damaged)
	}
	return text, nil
}

// endsWithByteLine reports whether little-endian UTF-16 ends with a line of single bytes. That happens when PowerShell has made a
// file and another shell appends to it. Read as UTF-16, the line would be Chinese characters and one Indian letter.
func endsWithByteLine(data []byte) bool {
	n := len(data)
	return n >= 6 && data[n-1] == '\n' && data[n-3] > ' '
}

// CutLine returns the first line of a text without its line end, and the text after that line end.
func CutLine(text string) (line, rest string) {
	i := strings.IndexAny(text, "\r\n")
	switch {
	case i < 0:
		return text, ""
	case strings.HasPrefix(text[i:], "\r\n"):
		return text[:i], text[i+2:]
	}
	return text[:i], text[i+1:]
}

// Lines yields each line of a text with its number, beginning at 1. It removes line ends, and the byte-order mark that stands at the
// start of a line where two files were joined.
func Lines(text string) iter.Seq2[int, string] {
	return func(yield func(int, string) bool) {
		for n, rest := 1, text; rest != ""; n++ {
			var line string
			line, rest = CutLine(rest)
			if !yield(n, strings.TrimPrefix(line, byteOrderMark)) {
				return
			}
		}
	}
}

// Position returns the line and column of a byte offset in a text. Both begin at 1.
func Position(text string, offset int) (line, column int) {
	before := text[:offset]
	line = 1 + strings.Count(before, "\n") + strings.Count(before, "\r") - strings.Count(before, "\r\n")
	return line, 1 + utf8.RuneCountInString(before[strings.LastIndexAny(before, "\r\n")+1:])
}

// UTF16 returns a text as Windows saves it under the name "Unicode": little-endian UTF-16 with a byte-order mark.
func UTF16(text string) []byte {
	var data []byte
	for _, unit := range utf16.Encode([]rune(byteOrderMark + text)) {
		data = binary.LittleEndian.AppendUint16(data, unit)
	}
	return data
}
