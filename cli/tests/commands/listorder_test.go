package commands

import (
	"strings"
	"testing"

	"lanjobs/cli/terminal/exit"
)

func TestSortedListOfSentFilesGetsANoteWithJobs(t *testing.T) {
	for _, c := range []struct{ list, flags, advice string }{
		{list: "b a", flags: "-j 1 --workdir=", advice: "add -k."},
		{list: "b a", flags: "-j 1 --workdir= --detach", advice: "use -k instead of --detach."},
		{list: "b a", flags: "-j 1 --workdir= -q"},
		{list: "b a", flags: "-j 1 --workdir= -k"},
		{list: "b a", flags: "--workdir="},
		{list: "a b", flags: "-j 1 --workdir="},
		{list: "b a", flags: "-j 1"},
	} {
		b := newFakeMachine(t)
		b.write("a", "1")
		b.write("b", "2")
		b.w.Input.Stdin = strings.NewReader(strings.ReplaceAll(c.list, " ", "\n"))
		b.expect(exit.Done, strings.Fields("run --dry-run --each - "+c.flags+" -- wc")...)
		_, rest, _ := strings.Cut(b.err.String(), "order of your list, ")
		if advice, _, _ := strings.Cut(rest, "\n"); advice != c.advice {
			t.Errorf("%+v: stderr has %q", c, b.err)
		}
	}
}

// --each would sort the names.
func TestAdviceForColonsKeepsTheOrderOfRecords(t *testing.T) {
	b := newFakeMachine(t)
	b.write("a.txt", "1")
	b.write("b.txt", "2")
	b.expect(exit.BadUsage, "run", "-o", "json", "wc", ":::", "b.txt", "a.txt")
	b.wants("stderr", b.err.String(), "b.txt a.txt | lanjobs run")
}
