//go:build unix

package runner

import (
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

func TestPipelineThatCutsASubshellFailsASuccess(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	needPrograms(t, "bash", "yes")
	b := newTestRunner(t)
	for text, line := range map[string]string{
		"( n=$(grep x /dev/null | cat); echo $n ) & wait":               "1",
		"one() {\n  false | head -1\n  echo total\n}\none & one & wait": "2",
		"report() { false | sort; echo rows; }\necho \"$(report)\"":     "1",
		"count() { false | wc -l; }\n( count; echo more ) & wait":       "1",
		":\nfor f in a b; do\n  false |\n    cat\ndone &\nwait":         "",
		":\n(\n  :\n  n=$(false | wc -l)\n  echo $n\n) &\nwait":         "4",
		"set -o pipefail; ( false | cat; echo more ) & wait":            "1",
		"#!/usr/bin/env bash\n( false | cat; echo more ) & wait":        "2",
		"cat <(false | cat; echo more)":                                 "1",
	} {
		_, e := b.run(inStrictShell(text))
		if o := e.Outcome; o.ExitCode != task.DataError || !strings.Contains(o.Message, line+" of run has failed in a subshell") {
			t.Errorf("%s: got %s, want a failure in line %s", text, o.Full(), line)
		}
	}
	for _, text := range []string{
		`echo "$(grep x /dev/null | wc -l)"`,
		"count() { false | wc -l; }\necho \"$(count)\"",
		"false | cat & wait",
		"( yes | head -1; n=$(grep x /dev/null | wc -l); echo $n ) & wait",
		"( { false || true; } | cat; echo more ) & wait",
		"( false | cat; echo more ) || true",
		"if ( false | cat; echo more ); then :; fi",
		"( set +e; false | cat; echo more ) & wait",
		`echo "$(false | cat)" "$(true | cat; echo more)"`,
	} {
		if x, e := b.run(inStrictShell(text)); e.Outcome.Full() != "exit 0" || b.log(x, "stderr") != "" {
			t.Errorf("%s: got %s and %q, want a quiet success", text, e.Outcome.Full(), b.log(x, "stderr"))
		}
	}
	// These scripts handle the failure of a subshell. Its log still names the program that has ended it.
	for _, text := range []string{"( false | cat; echo more ) & wait $! || :", "set +e; ( set -e; false | cat; echo more ); echo $?"} {
		if _, e := b.run(inStrictShell(text)); e.Outcome.Full() != "exit 0" {
			t.Errorf("%s: got %s, want a success", text, e.Outcome.Full())
		}
	}
}

func TestOnlyASilentFailureIsAdvisedToBeIgnored(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	needPrograms(t, "bash")
	b := newTestRunner(t)
	for text, want := range map[string]bool{
		"false | cat":                          true,
		"( false | cat; echo a ) & wait":       true,
		"ls /missing | cat":                    false,
		"( ls /missing | cat; echo a ) & wait": false,
	} {
		_, e := b.run(inStrictShell(text))
		if got := e.Outcome.Message; !strings.Contains(got, "line 1") || strings.HasSuffix(got, pipeFix) != want {
			t.Errorf("%s: got %q; want the advice: %t", text, got, want)
		}
	}
}

func TestStrictShellKeepsAliases(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	b := newTestRunner(t)
	if x, _ := b.run(inStrictShell("alias say='echo said'\nsay it")); b.log(x, "") != "said it\n" {
		t.Errorf("got %q, want said it", b.log(x, ""))
	}
}
