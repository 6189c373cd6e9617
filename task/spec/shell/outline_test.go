package shell

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestOutlineHasTheCallsOfAScript(t *testing.T) {
	for script, want := range map[string]string{
		`echo "suffix=$suffix" "file #1" # more`: `[echo|suffix=${suffix}|file #1]`,
		`a=1 sort < in\ put 2>&1 >> "${o%.x}"`:   `[sort] set[{a 1}] <[in put] >[${o%.x}]`,
		`x=$(cat f); export y="$x" z`:            `[] set[{x ${?}}]; [cat|f]; [] set[{y ${x}}]`,
		`for f in a/*; do [[ -e b ]]; done < c`:  `[for|a/*] set[{f ${?}}] <[c]; [test|b]`,
		`python3 a.py ${n:-1} $1`:                `[python3|a.py|${?}|${1}]`,
		`if then (`:                              ``,
	} {
		var calls []string
		for _, c := range OutlineOf(script).Calls {
			text := fmt.Sprintf("[%s] set%v <%v >%v", strings.Join(c.Words, "|"), c.Assigns, c.Reads, c.Writes)
			calls = append(calls, strings.NewReplacer(" set[]", "", " <[]", "", " >[]", "").Replace(text))
		}
		if got := strings.Join(calls, "; "); got != want {
			t.Errorf("%s: got %s, want %s", script, got, want)
		}
	}
}

func TestOutlineHasVariablesAndPipes(t *testing.T) {
	o := OutlineOf("echo '$a' \\$b \"$c\" ${d:-x} $1 $(e | f)\n(g) | h | i # j | k\ncase x in l|m) ;; esac")
	if want := []Variable{{"c", false}, {"d", true}}; !slices.Equal(o.Variables, want) {
		t.Errorf("variables: %v", o.Variables)
	}
	if len(o.Pipes) != 2 || !slices.Contains(o.Pipes, Pipe{2, ""}) || !slices.Contains(o.Pipes, Pipe{2, "h"}) {
		t.Errorf("pipes: %v", o.Pipes)
	}
}

func TestOutlineMarksTheCallsBeforeAPipe(t *testing.T) {
	var piped []string
	for _, c := range OutlineOf("a; b | { c; d; } | e; f $(g | h)").Calls {
		if c.IsPiped {
			piped = append(piped, c.Words[0])
		}
	}
	if want := []string{"b", "c", "d", "g"}; !slices.Equal(piped, want) {
		t.Errorf("got %v, want %v", piped, want)
	}
}
