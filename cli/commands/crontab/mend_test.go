package crontab

import (
	"os/exec"
	"slices"
	"testing"

	"lanjobs/task/system/systemtest"
)

// tool is a program that prints $SAYS and exits with $CODE.
const tool = `tool() { printf %s "$SAYS"; return "$CODE"; }; `

func TestMendedScriptFailsOnlyIfSomethingIsWrong(t *testing.T) {
	systemtest.NeedPrograms(t, "sh", "grep")
	type trial struct {
		variables string
		wantCode  int
	}
	guarded := []trial{{"GO= CODE=3", 0}, {"GO=1 CODE=0", 0}, {"GO=1 CODE=1", 1}}
	for _, tt := range []struct {
		script string
		flaw   flaw
		trials []trial
	}{
		{`[ -n "$GO" ] && tool`, falseTest, guarded},
		{`cd / && test "$GO" >/dev/null && tool >/dev/null 2>&1; # it's nightly`, falseTest, guarded},
		{`test -e /none || ( [ "$GO" ] || [ "$NO" ] && tool ) 2>&1`, falseTest, guarded},
		{`if true; then ! [ -z "$GO" ] && tool; fi`, falseTest, guarded},
		{`[ "$GO" ] && false && tool`, falseTest, []trial{{"GO=1 CODE=0", 1}}},
		{`tool | grep -q FATAL && (exit 5)`, falseTest, []trial{{"SAYS=ok CODE=0", 0}, {"SAYS=ok CODE=3", 3}, {"SAYS=FATAL CODE=3", 5}}},
		{`tool 2>&1 | grep FATAL`, goodNews, []trial{{"SAYS=ok CODE=0", 0}, {"SAYS=ok CODE=3", 3}, {"SAYS=FATAL CODE=0", 1}}},
		{`(tool)|grep -v ok|grep -v fine;`, goodNews, []trial{{"SAYS= CODE=0", 0}, {"SAYS=ok CODE=1", 1}, {"SAYS=odd CODE=0", 1}}},
		{`grep FATAL "$LOG"`, goodNews, []trial{{"LOG=/dev/null", 0}, {"LOG=/none", 1}}},
		{`tool | grep FATAL >> "$LOG"`, noMatch, []trial{{"LOG=log SAYS=ok CODE=0", 0}, {"LOG=log SAYS=FATAL CODE=0", 0}, {"LOG=log CODE=3", 3}}},
		{`[ "$GO" ] &>/dev/null && tool &>> /dev/null`, dashRedirect, guarded},
		{`tool & # later`, lastAmpersand, []trial{{"CODE=3", 3}}},
	} {
		mended, flaws := mend(tt.script, true)
		if len(flaws) == 0 || flaws[0] != tt.flaw {
			t.Errorf("%s: %q", tt.script, flaws)
		}
		for _, trial := range tt.trials {
			cmd := exec.Command("sh", "-c", tool+trial.variables+"; "+mended)
			cmd.Dir = t.TempDir()
			out, _ := cmd.CombinedOutput()
			if code := cmd.ProcessState.ExitCode(); code != trial.wantCode {
				t.Errorf("%s; %s\nexits with %d, not %d: %s", trial.variables, mended, code, trial.wantCode, out)
			}
		}
	}
}

func TestScriptsThatNeedNoMending(t *testing.T) {
	for _, script := range []string{
		"", "# nothing", "echo 'open", "A=1", "backup", "cd /srv && backup", "backup && curl ping", "[ -x a ] || b", "[ -x a ] && a || true", "[ -x a ] && a; b",
		"if [ -x a ]; then a; fi", "[ -e a ] && [ -s a ]", "curl x | grep -q OK", "curl x | grep OK >/dev/null", "a | grep b | mail me", "! a | grep FATAL",
		"pgrep x || nohup x &", "pgrep x >/dev/null || (x &)", "flock -n lock x &", "a & b & wait", "backup &> log", "echo '[ a ] && b'",
	} {
		if mended, flaws := mend(script, false); mended != script || flaws != nil {
			t.Errorf("%s becomes %s", script, mended)
		}
	}
}

func TestTestsOfRealCrontabs(t *testing.T) {
	for _, script := range []string{
		`test -x /usr/bin/renew -a \! -d /run/systemd/system && perl -e 'sleep 9' && renew`, "command -v tool > /dev/null && tool 1 1", "[[ -f a ]] && b",
		"/bin/mountpoint -q /mnt && rsync a /mnt", `[ "$(date +%u)" = 7 ] && scrub`, "systemctl -q is-active db && dump", "ping -c1 nas | grep -q ttl && sync",
	} {
		if _, flaws := mend(script, false); !slices.Equal(flaws, []flaw{falseTest}) {
			t.Errorf("%s: %q", script, flaws)
		}
	}
}
