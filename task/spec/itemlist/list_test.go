package itemlist

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/task/text/plaintext"
)

func TestListsOfLines(t *testing.T) {
	for _, c := range []struct {
		text   string
		format Format
		want   []string
	}{
		{"\uFEFF a \r\n\r\n  \nb\rc", SavedLines, []string{" a ", "b", "c"}},
		{string(plaintext.UTF16("ä\r\nb\r\n")), SavedLines, []string{"ä", "b"}},
		{"a\r\n\n \nb", PipedLines, []string{"a", "", " ", "b"}},
		{"a\nb\x00\x00c\r\x00", Null, []string{"a\nb", "", "c\r"}},
		{"a\x00b\x00c\x00d\x00e", Null, []string{"a", "b", "c", "d", "e"}}, // not UTF-16
	} {
		if list, err := Read(strings.NewReader(c.text), c.format); err != nil || !slices.Equal(list.Items, c.want) {
			t.Errorf("%q: %+v, %v", c.text, list, err)
		}
	}
}

// refusal returns the message with which a list is refused.
func refusal(t *testing.T, text string, format Format) string {
	t.Helper()
	list, err := Read(strings.NewReader(text), format)
	bad, ok := errors.AsType[*Error](err)
	if !ok {
		t.Errorf("%.60q is not refused: %+v, %v", text, list, err)
		return ""
	}
	return bad.What + "; " + bad.Advice
}

func TestBadListsAreRefusedWithTheirLine(t *testing.T) {
	for _, c := range []struct {
		text   string
		format Format
		want   string
	}{
		{"", PipedLines, "no lines"},
		{"\n \n", PipedLines, "no lines"},
		{"", Null, "no items"},
		{"a\nb\n", Null, "remove --null"},
		{"one\x00two\x00", PipedLines, "--null"},
		{"a\nb\xe4\n", SavedLines, "line 2"},
		{string(plaintext.UTF16("a\r\n")) + "ddd\n", SavedLines, "line 2 is not UTF-16"},
		{string(plaintext.UTF16("a\r\nb\r\n")[2:]), SavedLines, "save the file as UTF-8"},
		{"a\x00b\xe4\x00", Null, "item 2"},
		{"a\n" + strings.Repeat("x", task.MaxArgument+1), PipedLines, "line 2 is longer"},
		{strings.Repeat("x\n", task.MaxShards) + "x", PipedLines, "more than 1000000"},
	} {
		if got := refusal(t, c.text, c.format); !strings.Contains(got, c.want) {
			t.Errorf("%.60q: %s", c.text, got)
		}
	}
}

// endless repeats a text for ever, and counts the bytes that were read.
type endless struct {
	text string
	read int
}

func (e *endless) Read(p []byte) (int, error) {
	n := copy(p, strings.Repeat(e.text, len(p)/len(e.text)))
	e.read += n
	return n, nil
}

func TestEndlessInputIsRefusedAtTheLimit(t *testing.T) {
	tier.Slow(t)
	for _, c := range []struct {
		text, want string
		format     Format
		most       int
	}{
		{"y\n", "1000000 items", PipedLines, 3 << 20},
		{"y\x00", "1000000 items", Null, 3 << 20},
		{"y", "MiB", PipedLines, 3 * task.MaxListBytes},
		{"\n", "MiB", SavedLines, 3 * task.MaxListBytes},
		{"a,b\n", "MiB", CSV, 3 * task.MaxListBytes},
	} {
		in := &endless{text: c.text}
		if _, err := Read(in, c.format); err == nil || !strings.Contains(err.Error(), c.want) || in.read > c.most {
			t.Errorf("%q: %v after %d bytes", c.text, err, in.read)
		}
	}
}
