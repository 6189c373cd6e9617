package itemlist

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
	"unicode/utf8"

	"lanjobs/task"
	"lanjobs/task/text/names"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/plaintext"
	"lanjobs/task/text/wording"
)

// List has the items of a stage.
type List struct {
	Items []string
	Notes []string // what the user should know about how the list was read

	// The rest is set for a table. Each item is then a row, as from task.JoinRow.
	HeaderLine int      // 0 if the table has no header
	Headings   []string // as the header has them; without one: 1, 2, …
	Columns    []string // the headings as parts of variable names
	Renamed    string   // a note about the variables whose names are hard to guess
}

// HeaderDoubt quotes the row that was taken as the header, for the error of a job that names no heading.
func (l *List) HeaderDoubt() string {
	const maxShown = 5
	return fmt.Sprintf("line %d (%s) may be a header or data", l.HeaderLine, wording.FirstFew(task.Map(l.Headings, task.ShowFile), maxShown, ", "))
}

// Error says why a list is refused. What reads well after the name of the list.
type Error struct{ What, Advice string }

func (e *Error) Error() string { return e.What }

// The errors for an empty list.
var (
	errNoLines = &Error{What: "has no lines"}
	errNoItems = &Error{What: "has no items"}
	errNoRows  = &Error{What: "has no rows"}
)

// IsEmpty reports whether an error says that a list is empty.
func IsEmpty(err error) bool { return err == errNoLines || err == errNoItems || err == errNoRows }

// Format is the way in which a text holds its items.
type Format int

// The values of Format.
const (
	SavedLines Format = iota // a file that a person has saved; blank lines are skipped
	PipedLines               // the output of a program; each line is an item, as in GNU parallel
	Null                     // each item ends with a zero byte, as from find -print0
	CSV                      // a table with a header, as spreadsheets save it
)

const splitAdvice = "split the list among several jobs; or send it with files, and let each task of a range read its own lines"

var (
	errTooLarge = &Error{fmt.Sprintf("has more than %d MiB, the limit for the items of a job", task.MaxListBytes>>20), splitAdvice}
	errTooMany  = &Error{fmt.Sprintf("has more than %d items, the limit of a job", task.MaxShards), splitAdvice}
)

// Read reads a list. The error is an *Error, unless it comes from r.
func Read(r io.Reader, format Format) (*List, error) {
	if format == CSV {
		return ReadTable(r, TableOptions{})
	}
	data, err := readBounded(r, format)
	if err != nil {
		return nil, err
	}
	if format == Null {
		return splitAtZeros(string(data))
	}
	text, err := decode(data, plaintext.Advice)
	if err != nil {
		return nil, err
	}
	return splitLines(text, format == PipedLines)
}

// readBounded reads until the end, or until the list is sure to pass a limit.
func readBounded(r io.Reader, format Format) ([]byte, error) {
	const most = 2 * task.MaxListBytes // UTF-16 needs twice the bytes
	var data []byte
	chunk := make([]byte, 64<<10)
	for items := 0; ; {
		n, err := r.Read(chunk)
		data = append(data, chunk[:n]...)
		switch format {
		case PipedLines:
			items += bytes.Count(chunk[:n], []byte{'\n'})
		case Null:
			items += bytes.Count(chunk[:n], []byte{0})
		}
		switch {
		case items > task.MaxShards:
			return nil, errTooMany
		case len(data) > most:
			return nil, errTooLarge
		case errors.Is(err, io.EOF):
			return data, nil
		case err != nil:
			return nil, err
		}
	}
}

// decode leaves it to the caller to check each line.
func decode(data []byte, advice string) (string, error) {
	text, err := plaintext.DecodeLoosely(data)
	switch {
	case len(text) > task.MaxListBytes:
		return "", errTooLarge
	case err != nil:
		return "", &Error{err.Error(), advice}
	}
	return text, nil
}

func splitLines(text string, keepBlank bool) (*List, error) {
	if strings.TrimSpace(text) == "" {
		return nil, errNoLines
	}
	list := &List{}
	for n, line := range plaintext.Lines(text) {
		blank := strings.TrimSpace(line) == ""
		switch {
		case strings.ContainsRune(line, 0):
			return nil, &Error{fmt.Sprintf("line %d %s", n, names.Unfit(line)), plaintext.Advice + ", with one item on each line. For a list from find -print0: " + paste.Command("lanjobs run --null")}
		case !utf8.ValidString(line):
			return nil, &Error{fmt.Sprintf("line %d %s", n, names.Unfit(line)), plaintext.Advice}
		case blank && !keepBlank:
			continue
		case blank && list.Notes == nil:
			list.Notes = []string{fmt.Sprintf("line %d is blank, and runs like any other. To skip blank lines, pipe the list through: grep .", n)}
		}
		if err := list.add("line", n, line); err != nil {
			return nil, err
		}
	}
	if len(list.Items) == 0 {
		return nil, errNoLines
	}
	return list, nil
}

func splitAtZeros(text string) (*List, error) {
	switch {
	case len(text) > task.MaxListBytes:
		return nil, errTooLarge
	case strings.Trim(text, "\x00") == "":
		return nil, errNoItems
	case !strings.Contains(text, "\x00") && strings.HasSuffix(text, "\n"):
		return nil, &Error{"has lines, but no zero byte", "remove --null, or make the list with find -print0"}
	}
	list := &List{}
	for item := range strings.SplitSeq(strings.TrimSuffix(text, "\x00"), "\x00") {
		n := len(list.Items) + 1
		if bad := names.Unfit(item); bad != "" {
			return nil, &Error{What: fmt.Sprintf("item %d %s: %s", n, bad, names.Quote(item))}
		}
		if err := list.add("item", n, item); err != nil {
			return nil, err
		}
	}
	return list, nil
}

// add appends an item, unless that passes a limit. unit and n name its place in the list.
func (l *List) add(unit string, n int, item string) error {
	switch {
	case len(l.Items) == task.MaxShards:
		return errTooMany
	case len(item) > task.MaxArgument:
		return tooLong(unit, n)
	}
	l.Items = append(l.Items, item)
	return nil
}

func tooLong(unit string, n int) error {
	return &Error{fmt.Sprintf("%s %d is longer than %d bytes, the limit of Linux for an argument", unit, n, task.MaxArgument), "put it into a file, and list the name of that file"}
}
