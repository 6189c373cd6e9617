package runner

import (
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/runner/container/podmantest"
	"lanjobs/task/system/systemtest/tier"
)

func TestBackgroundWorkInAContainer(t *testing.T) {
	tier.Slow(t)
	for _, entry := range podmantest.New(t, self(t), "").Env {
		name, value, _ := strings.Cut(entry, "=")
		t.Setenv(name, value)
	}
	b := newTestRunner(t)
	start := func(grace task.Millis, text string) (*place, task.ExecutionID) {
		p := newPlaceToMount(t)
		spec := p.contained(text)
		stage := &spec.Stages[0]
		stage.OnStop = task.OnStopTrust
		stage.Lease.StopGrace = grace
		return p, b.start(spec, far())
	}

	p, x := start(task.Hour, `sleep 600 & (`+afterScript+`echo whole > "$OUT/copy") &`)
	if o := b.exit(x).Outcome; !isPlainSuccess(o) || content(p.out+"/copy") != "whole\n" {
		t.Errorf("work that finishes: %+v, copy %q", o, content(p.out+"/copy"))
	}

	_, x = start(0, `(sleep 600; :) &`)
	if o := b.exit(x).Outcome; o.ExitCode != task.DataError || !strings.Contains(o.Message, "killed them") {
		t.Errorf("work that does not finish: %+v", o)
	}

	p, x = start(task.Hour, `(sleep 600; :) & (`+afterScript+`echo cause > "$OUT/copy") & exit 3`)
	if o := b.exit(x).Outcome; o.ExitCode != 3 || content(p.out+"/copy") != "cause\n" {
		t.Errorf("a failure: %+v, copy %q", o, content(p.out+"/copy"))
	}

	p, x = start(task.Hour, `(`+afterScript+`sleep 0.5; echo > "$OUT/ready"; sleep 600; :) &`)
	p.wait("ready")
	b.r.Stop(x, task.StopDrain, task.Hour)
	if o := b.exit(x).Outcome; o.End != task.EndDrained {
		t.Errorf("work that is stopped: %+v", o)
	}
}
