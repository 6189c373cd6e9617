package itemlist

import (
	"errors"
	"strings"
	"testing"
)

func TestTablesWithANamedSeparatorOrNoHeader(t *testing.T) {
	for _, c := range []struct{ separator, text, want string }{
		{"", "anna\t10\r\nbob\t20\r\n", "anna,10 bob,20"},
		{"", "1,2\n1,2\n", "1,2 1,2"},
		{"", "a,,c\nd,,\n", "a,,c d,,"},
		{"", "a\n", "a"},
		{";", "1,5;2,5\n", `"1,5","2,5"`},
		{`\t`, "a,b\tc\n", `"a,b",c`},
		{"tab", "\tb\n", ",b"},
		{" ", "  a \t b \r\n\n\"c  d\"   e", "a,b c  d,e"},
		{"blanks", "a b\rc d\r", "a,b c,d"},
		{`\s+`, "a  b\n", "a,b"},
		{" +", "a  b\n", "a,b"},
		{`\|`, "a|b\n", "a,b"},
		{"[|]", "a|b\n", "a,b"},
		{"||", "a|b||c\n", "a|b,c"},
		{".", "a.b\n", "a,b"},
		{"::", "a:b::\"c::d\"::\n", "a:b,c::d,"},
		{"::", "\U000F0000::b\n", "\U000F0000,b"},
		{"→", "a→b\n", "a,b"},
		{";", "sep=;\na;b\n", "a,b"},
	} {
		list, err := ReadTable(strings.NewReader(c.text), TableOptions{NoHeader: true, Separator: c.separator})
		if err != nil || strings.Join(list.Items, " ") != c.want || list.Columns[0] != "1" || list.HeaderLine != 0 {
			t.Errorf("%q by %q: %+v, %v", c.text, c.separator, list, err)
		}
	}
}

func TestTheAdviceForATableNamesTheFlagAndTheKey(t *testing.T) {
	for _, c := range []struct {
		o          TableOptions
		text, want string
	}{
		{TableOptions{}, "1,2\n3,4\n", sayNoHeader},
		{TableOptions{}, "anna,10\n", sayNoHeader},
		{TableOptions{}, "a,a\nb,c\n", sayNoHeader},
		{TableOptions{}, "a,b;c\n1,2;3\n", saySeparator},
		{TableOptions{NoHeader: true}, "a,b\nc\n", saySeparator},
		{TableOptions{NoHeader: true}, "a\nb,c\n", saySeparator},
		{TableOptions{Separator: ","}, "sep=;\na;b\n1;2\n", saySeparator},
		{TableOptions{Separator: `\s*,\s*`}, "a,b\n1,2\n", "blanks"},
		{TableOptions{Separator: "[,;]"}, "a,b\n1,2\n", "blanks"},
		{TableOptions{Separator: `\s`}, "a b\n1 2\n", "blanks"},
		{TableOptions{Separator: "comma"}, "a,b\n1,2\n", "','"},
		{TableOptions{Separator: `"`}, "a,b\n1,2\n", "no quote"},
	} {
		_, err := ReadTable(strings.NewReader(c.text), c.o)
		if bad, is := errors.AsType[*Error](err); !is || !strings.Contains(bad.Advice, c.want) {
			t.Errorf("%q with %+v: %#v", c.text, c.o, err)
		}
	}
}
