//go:build unix

package runner

import (
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

func TestStopRunsTheExitTrapAfterThePrograms(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	needPrograms(t, "bash")
	const (
		exitTrap = `trap 'echo "code $?"' EXIT; `
		// The saver has another name, because a shell gets no time. It saves when the test allows it.
		saver = `cat > "$OUT/saver" <<'END'
trap 'echo > "$OUT/saving"; read go < "$OUT/gate"; echo saved >> "$OUT/log"; exit 0' TERM
echo > "$OUT/ready"; while :; do sleep 0.05; done
END
echo 'exec -a saver sh "$OUT/saver"' > "$OUT/save"; exec >> "$OUT/log"; `
	)
	for name, text := range map[string]string{
		"in the foreground":       exitTrap + `bash "$OUT/save"; echo on`,
		"in the background":       exitTrap + `bash "$OUT/save" & wait; echo on`,
		"behind another shell":    exitTrap + `sh -c 'bash "$OUT/save" & wait'; echo on`,
		"in a pipe":               exitTrap + `bash "$OUT/save" | cat; echo on`,
		"the trap of a member":    `main() { ` + exitTrap + `bash "$OUT/save" & wait; }; main >> "$OUT/log" | cat; echo on`,
		"with a log through tee":  `exec > >(tee) 2>&1; trap 'code=$?; echo ending; echo "code $code" >> "$OUT/log"' EXIT; sh -c 'bash "$OUT/save" 2>/dev/null & wait'`,
		"under timeout":           exitTrap + `timeout 1h bash "$OUT/save"; echo on`,
		"beside a deaf helper":    exitTrap + `(trap '' TERM; exec sleep 600) & bash "$OUT/save"; echo on`,
		"a trap of another file":  "cat > lib <<'END'\n" + exitTrap + "\nEND\n" + `. ./lib; bash "$OUT/save" & wait; echo on`,
		"its own trap and a pipe": exitTrap + `trap 'exit 143' TERM; bash "$OUT/save" | cat; echo on`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if strings.Contains(text, "timeout") {
				needPrograms(t, "timeout")
			}
			p, b := newPlace(t), newTestRunner(t)
			mkfifo(t, p.out+"/gate")
			spec := p.spec(saver + text)
			spec.Stages[0].Shell = "auto"
			spec.Stages[0].Lease.StopGrace = task.Hour
			x := b.start(spec, far())
			p.wait("ready")
			b.r.Stop(x, task.StopDrain, task.Hour)
			p.wait("saving")
			p.gate()
			if e := b.exit(x); e.Outcome.End != task.EndDrained || p.read("log") != "saved\ncode 143\n" {
				t.Errorf("got %s and %q, want a drain, and the trap after the save", e.Outcome.Full(), p.read("log"))
			}
		})
	}
}

func TestLostHelperRefusesOnlyAShellThatGoesOn(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	needPrograms(t, "bash")
	const (
		helper = `sleep 600 & pid=$!; trap 'kill $pid || :' EXIT; `
		// The handler has another name, because a shell gets no time once its script has ended.
		handler = `(exec -a saver sh -c 'trap "\"$TASK\" task save 1; exit" TERM; echo > "$OUT/ready"; while :; do :; done'); exit`
		// timeout repeats the signal to its group, which would end a Go program even if it is ignored. So the call gets a group of its own.
		inTimeout = `trap "trap '' TERM" TERM; ` + killedStep + `timeout 1h "$TASK" task save 1 || :`
		deaf      = `trap '' TERM; sleep 600 & `
	)
	for name, c := range map[string]stopCase{
		"a handler":                       {script: helper + handler},
		"a handler, and a trap":           {script: helper + `trap 'exit 143' TERM; ` + handler},
		"a trap that goes on":             {script: helper + goesOn, isRefused: true},
		"a helper outlives the step":      {script: deaf + goesOn + `; kill -9 $!`, isRefused: true},
		"a trap that goes on, in timeout": {script: "cat > \"$OUT/inner\" <<'END'\n" + inTimeout + "\nEND\n" + `exec timeout 1h sh "$OUT/inner"`, isRefused: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if strings.Contains(c.script, "timeout") {
				needPrograms(t, "timeout")
			}
			c.change = func(s *task.StageSpec) { s.Shell = "auto" }
			p := newPlace(t)
			c.check(t, p, p.spec(c.script), self(t))
		})
	}
}
