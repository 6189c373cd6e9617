package commands

import (
	"slices"
	"testing"

	"lanjobs/cli/terminal/exit"
)

func TestEachTakesFoldersThatEndWithASlash(t *testing.T) {
	for _, c := range []struct {
		goos  string
		words []string
		items string
	}{
		{"linux", []string{"all/*/"}, `["all/a [1]","all/b"]`},
		{"linux", []string{"all/a [1]/", "all/b/"}, `["all/a [1]","all/b"]`},
		{"linux", []string{"all/a [1]/"}, `["all/a [1]"]`},
		{"linux", []string{"all/b", "all/c.txt"}, `["all/c.txt"]`},
		{"windows", []string{`.\all\b\`}, `["all/b"]`},
	} {
		b := newAdviceMachine(t)
		b.w.Machine.GOOS = c.goos
		b.mkdir("all")
		b.mkdir("all/a [1]")
		b.mkdir("all/b")
		b.write("all/c.txt", "x")
		b.expect(exit.Done, slices.Concat([]string{"run", "--detach", "--each"}, c.words, []string{"--", "tool"})...)
		b.wants("the job", b.outcome(), `"items":`+c.items)
	}
}
