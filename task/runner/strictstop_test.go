//go:build unix

package runner

import (
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

func TestStopRunsAnExitTrapOnlyAfterTheScriptsOwnTrap(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	needPrograms(t, "bash")
	const work = `trap 'echo "code $?"' EXIT; sh -c 'echo > "$OUT/ready"; exec sleep 600'; echo on`
	for text, want := range map[string]string{work: "", `trap 'exit 143' TERM; ` + work: "code 143\n"} {
		p, b := newPlace(t), newTestRunner(t)
		spec := p.spec(text)
		spec.Stages[0].Strict = true
		spec.Stages[0].Shell = "auto"
		spec.Stages[0].Lease.StopGrace = task.Hour
		x := b.start(spec, far())
		p.wait("ready")
		b.r.Stop(x, task.StopDrain, task.Hour)
		if e := b.exit(x); e.Outcome.End != task.EndDrained || b.log(x, "stdout") != want {
			t.Errorf("%s: got %s and %q, want a drain and %q", text, e.Outcome.Full(), b.log(x, "stdout"), want)
		}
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
