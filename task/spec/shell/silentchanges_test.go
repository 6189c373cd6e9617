package shell

import (
	"slices"
	"strings"
	"testing"
)

func TestSilentChangesAreFound(t *testing.T) {
	for kind, scripts := range map[ChangeKind][]string{
		EarlyReader: {
			"if big | grep -q x; then a; fi",
			"if a; then b; elif big | /bin/grep -iq x; then c; fi",
			"until big | head -1; do a; done",
			"big | grep --quiet x && a",
			"big | grep -m1 x || a",
			"! big | grep -q x",
			"! big | zgrep -q x",
			"if big | awk '$1==7{f=1;exit} END{exit !f}'; then a; fi",
			"if big | sed 3q | grep x; then a; fi",
			"big | sed -n '/x/{p;q;}' && a",
			"if a && big | grep -q x; then b; fi",
			"if (a; big | grep -q x); then b; fi",
			"if big | head -1 | grep x; then a; fi",
			"if { big || true; } | sort | grep -q x; then a; fi",
			"v=$(big | head -1) || v=default",
			`if v="$(big | head -1)"; then a; fi`,
			"has() { big | grep -q x; }; if has; then a; fi",
			"has() { big | grep -q x; return; }; has || a",
			"f() { case $1 in a) big | grep -q x;; *) f a;; esac; }; g() { f; }; ! g",
			"set +e; big | grep -q x; if [ $? = 0 ]; then a; fi",
		},
		FailingWriter: {
			"if diff a b | grep '^>' >/dev/null; then c; fi",
			"cmp -l a b | cut -c1-9 | grep -q 1 && c",
		},
		EchoEscape: {`echo 'a\tb'`, `echo -n "$(date)\n"`, `a=$(echo x a\\nb)`, `echo "\033[1m"`},
	} {
		for _, script := range scripts {
			got := SilentChanges("# first\n" + script)
			if len(got) != 1 || got[0].Kind != kind || got[0].Line != 2 {
				t.Errorf("%s: got %+v, want kind %d in line 2", script, got, kind)
			}
		}
	}
}

func TestScriptsThatKeepTheirResultOrFailHaveNoSilentChange(t *testing.T) {
	for _, script := range []string{
		"if { big || true; } | grep -q x; then a; fi",
		"if (big | sort || :) | head -1; then a; fi",
		"if { diff a b || true; } | grep -q x; then c; fi",
		"if grep -q x file; then a; fi",
		"if head -1 file | grep x; then a; fi",
		"if big | grep -e query; then a; fi",
		"big | head -1",
		"if echo $x | awk '{exit !($1>0.5)}'; then a; fi",
		"big | awk 'NF!=1 {exit 1}' || exit 3",
		"if big | awk '/exit/{f=1} END{exit !f}'; then a; fi",
		"if big | sed 's/a/q/;$q' | grep x; then a; fi",
		"big | head -1 || true",
		"a && big | head -1",
		"v=$(big | head -1)",
		`if [ "$(big | head -1)" = x ]; then a; fi`,
		"first() { big | head -1; }; first",
		"set +o pipefail; if big | grep -q x; then a; fi",
		"# if big | grep -q x; then echo 'a\\tb'; fi",
		`sh -c 'big | grep -q x && echo "a\tb"'`,
		`echo -e 'a\tb'; echo -E 'a\tb'; echo $'a\tb' a\tb "\"a\" \$b"; printf 'a\tb\n'`,
		`echo "$(printf 'a\tb')" | tr '\t' '\n'`,
		"if (",
		strings.Repeat("(", 1<<20),
	} {
		if got := SilentChanges(script); len(got) > 0 {
			t.Errorf("%.80s: got %+v, want none", script, got)
		}
	}
}

func TestSilentChangesAreSortedByLine(t *testing.T) {
	got := SilentChanges("a | head && b\necho '\\n'")
	want := []Change{{EarlyReader, 1, "head"}, {EchoEscape, 2, "echo"}}
	if !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
