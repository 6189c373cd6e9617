package shell

import (
	"strings"
	"testing"
)

func TestEchoWithEscape(t *testing.T) {
	for script, want := range map[string]int{
		`echo 'a\tb'`:         2,
		`echo -n "$(date)\n"`: 2,
		`a=$(echo x a\\nb)`:   2,
		`echo "\033[1m"`:      2,

		`# echo 'a\tb'`:       0,
		`sh -c 'echo "a\tb"'`: 0,
		`echo -e 'a\tb'; echo -E 'a\tb'; echo $'a\tb' a\tb "\"a\" \$b"; printf 'a\tb\n'`: 0,
		`echo "$(printf 'a\tb')" | tr '\t' '\n'`:                                         0,
		"if (":                                                                           0,
		strings.Repeat("(", 1<<20):                                                       0,
	} {
		if got := EchoWithEscape("# first\n" + script); got != want {
			t.Errorf("%.80s: got line %d, want %d", script, got, want)
		}
	}
}
