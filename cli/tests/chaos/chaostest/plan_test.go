package chaostest

import (
	"reflect"
	"slices"
	"testing"

	"lanjobs/task"
)

func TestASeedChoosesTheOrderOfAllFaults(t *testing.T) {
	faultsOf := func(steps ...[]Step) []Fault {
		return task.Map(slices.Concat(steps...), func(s Step) Fault { return s.Fault })
	}
	for seed := range uint64(100) {
		p := NewPlan(seed)
		if !reflect.DeepEqual(p, NewPlan(seed)) || slices.Equal(faultsOf(p.Main), faultsOf(NewPlan(seed+1).Main)) {
			t.Fatalf("seed %d does not decide the plan", seed)
		}
		planned := append(faultsOf(p.Mixed, p.Main, p.Upgrading), Upgrade)
		for _, f := range Faults {
			if !slices.Contains(planned, f) {
				t.Errorf("seed %d lacks %s", seed, f)
			}
		}
		blackouts := slices.DeleteFunc(slices.Clone(planned), func(f Fault) bool { return f != Blackout })
		if len(blackouts) != 2 {
			t.Errorf("seed %d has %d blackouts", seed, len(blackouts))
		}
		if restarts := slices.DeleteFunc(planned, func(f Fault) bool { return f != Restart }); len(restarts) != OpenMachines {
			t.Errorf("seed %d restarts %d of %d machines", seed, len(restarts), OpenMachines)
		}
		if p.Mixed[len(p.Mixed)-1].Fault != Restart {
			t.Errorf("in seed %d, no machine runs the last release before the last step of %s", seed, faultsOf(p.Mixed))
		}
		if slices.ContainsFunc(p.Upgrading, func(s Step) bool { return slices.Contains(notDuringUpgrade, s.Fault) }) {
			t.Errorf("seed %d plays %s beside the upgrade", seed, faultsOf(p.Upgrading))
		}
	}
}
