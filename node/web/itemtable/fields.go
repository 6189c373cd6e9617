package itemtable

import (
	"encoding/json"
	"strings"
	"unicode"

	"lanjobs/node/web/sheet"
	"lanjobs/task/text/lazy"
)

const jsonSpace = " \t\r\n"

// literal matches a truth value or a number of JSON, and the three further numbers that Python's json module writes.
var literal = lazy.Regexp(`^(true|false|NaN|-?Infinity|-?(0|[1-9]\d*)(\.\d+)?([eE][-+]?\d+)?)$`)

// otherNumber matches the further forms in which bc, printf and Python print a number.
var otherNumber = lazy.Regexp(`^-?(\.\d+|inf|nan)$`)

func isPrintedNumber(text string) bool {
	return literal().MatchString(text) || otherNumber().MatchString(text)
}

// outputCell returns the cell for a value of `lanjobs task output`, which has no type. A number stays as it was printed.
func (t *Table) outputCell(text string) sheet.Cell {
	if isPrintedNumber(text) {
		return sheet.Cell{Text: text}
	}
	return t.textCell(text)
}

// typedCell returns a cell for a program. What may be a number, such as 007, is not quoted.
func typedCell(text string) sheet.Cell {
	isDigits := text != "" && strings.Trim(text, "0123456789.,:/-") == "" && unicode.IsDigit(rune(text[0]))
	if text == "" || isDigits || isPrintedNumber(text) {
		return sheet.Cell{Text: text}
	}
	return sheet.Typed(text)
}

// looksLikeObject reports whether a line is probably meant as an answer in JSON, or ends one of several lines.
func looksLikeObject(line string) bool {
	line = strings.Trim(line, jsonSpace)
	return line == "}" || strings.HasPrefix(line, "{") && strings.HasSuffix(line, "}")
}

// fieldsOf returns the fields of a line that is a flat JSON object, in their order. encoding/json would refuse NaN and Infinity.
// textCell makes the cell of a string.
func fieldsOf(line string, textCell func(string) sheet.Cell) (fields []value, isFlat bool) {
	s := scanner{line}
	if !s.take("{") {
		return nil, false
	}
	for !s.take("}") {
		if len(fields) > 0 && !s.take(",") {
			return nil, false
		}
		name, ok := s.text()
		if !ok || !s.take(":") {
			return nil, false
		}
		cell, ok := s.cell(textCell)
		if !ok {
			return nil, false
		}
		fields = append(fields, value{column{fromJSON, name}, cell})
	}
	if strings.Trim(s.rest, jsonSpace) != "" {
		return nil, false
	}
	return fields, true
}

// scanner reads the tokens of a line of JSON.
type scanner struct{ rest string }

// take reads a token if it comes next.
func (s *scanner) take(token string) (found bool) {
	s.rest, found = strings.CutPrefix(strings.TrimLeft(s.rest, jsonSpace), token)
	return found
}

// text reads a string.
func (s *scanner) text() (text string, ok bool) {
	if !s.take(`"`) {
		return "", false
	}
	end := 0
	for end < len(s.rest) && s.rest[end] != '"' {
		if s.rest[end] == '\\' {
			end++
		}
		end++
	}
	if end >= len(s.rest) {
		return "", false
	}
	text = s.rest[:end]
	s.rest = s.rest[end+1:]
	if strings.Contains(text, `\`) {
		return unescape(text)
	}
	return text, true
}

func unescape(escaped string) (text string, ok bool) {
	err := json.Unmarshal([]byte(`"`+escaped+`"`), &text)
	return text, err == nil
}

// cell reads a value that is neither a list nor an object.
func (s *scanner) cell(textCell func(string) sheet.Cell) (cell sheet.Cell, ok bool) {
	if s.take("null") {
		return sheet.Cell{}, true
	}
	if strings.HasPrefix(s.rest, `"`) {
		text, ok := s.text()
		return textCell(text), ok
	}
	end := strings.IndexAny(s.rest, ",}"+jsonSpace)
	if end < 0 {
		return sheet.Cell{}, false
	}
	word := s.rest[:end]
	s.rest = s.rest[end:]
	return sheet.Cell{Text: word}, literal().MatchString(word)
}
