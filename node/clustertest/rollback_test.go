package clustertest

import (
	"slices"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/task/system/systemtest/tier"
)

// This file tests "one bad disk stops no majority" (docs/internals/laws.md).

// mustStopAlone checks that one machine stops with all its data, and that the others work and say how it rejoins.
func (h *home) mustStopAlone(vm *resident) {
	h.t.Helper()
	h.until(alarmWithin, "the stop of "+vm.name, func() bool { return vm.hasStopped() && vm.core.Split().Rollback().IsConfirmed() })
	h.untilCopyAlert(time.Minute, "lanjobs node rm "+string(vm.id))
	h.until(time.Minute, "a change", func() bool { return slices.ContainsFunc(leadersIn(h.residents), (*resident).tryChange) })
	if stopped := h.where((*resident).hasStopped); len(stopped) > 1 {
		h.t.Fatalf("%v have stopped", stopped)
	}
	h.mustKeepWhatWasApplied()
}

// withFormerOnlyVoter plays a home with three voters. saved is a copy of the VM from when it had the only vote, and so many stand-bys.
func withFormerOnlyVoter(t *testing.T, standBys int, play func(h *home, vm *resident, saved folder)) {
	inHome(t, 1, setup{}, func(h *home, vm *resident) {
		h.keepsNotes = true
		for _, r := range h.joinAll(vm, standBys, setup{}) {
			h.until(time.Minute, "a stand-by", r.core.Raft.HasCopy)
		}
		h.promoteOnly(vm.machine)
		vm.change(1)
		saved := vm.copyFolder()
		h.propose(&fsm.SetNode{Node: vm.id, Action: fsm.NodeAuto})
		h.joinAll(vm, 2-standBys, setup{})
		h.untilVoters()
		vm.change(5)
		play(h, vm, saved)
	})
}

func TestRolledBackOnlyVoterStopsAlone(t *testing.T) {
	tier.Slow(t)
	for name, c := range map[string]struct {
		standBys, changes, restarts int
		hasVoteMoved                bool
	}{
		"a copy from its first day":   {},
		"its log has grown longer":    {standBys: 1, changes: 40},
		"its term deposes the leader": {standBys: 2, changes: 1, restarts: 4},
		"another has the only vote":   {standBys: 2, changes: 40, restarts: 4, hasVoteMoved: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			withFormerOnlyVoter(t, c.standBys, func(h *home, vm *resident, saved folder) {
				if c.hasVoteMoved {
					h.promoteOnly(h.residents[1].machine)
				}
				current := vm.copyFolder()
				vm.restore(saved)
				vm.bootAlone(c.changes)
				for range c.restarts {
					vm.restart()
					vm.change(1)
				}
				vm.reconnect()
				h.mustStopAlone(vm)

				leader := h.named(h.leader().id)[0]
				leader.losePower()
				vm.restart()
				time.Sleep(time.Minute)
				leader.boot()
				h.mustStopAlone(vm)
				time.Sleep(30 * time.Second)
				if vm.core.Worker().WasAccepted() {
					t.Error("the stopped machine has registered, which would evict the original of a clone")
				}

				vm.restore(current)
				vm.boot()
				h.mustHaveOneHistory()
				h.untilNoCopyAlert()
			})
		})
	}
}

func TestRollbackStopsOneOfTwoMachines(t *testing.T) {
	inHome(t, 1, setup{}, func(h *home, nas *resident) {
		h.keepsNotes = true
		pc := h.joinAll(nas, 1, setup{})[0]
		h.until(time.Minute, "a stand-by", pc.core.Raft.HasCopy)
		saved := nas.copyFolder()
		h.promoteOnly(pc.machine)
		pc.change(2)
		nas.restore(saved)
		nas.bootAlone(40)
		nas.reconnect()
		h.mustStopAlone(nas)
	})
}

func TestRollbackStopsAllIfTheOthersHaveNoLeader(t *testing.T) {
	withFormerOnlyVoter(t, 2, func(h *home, vm *resident, saved folder) {
		pc, laptop := h.residents[1], h.residents[2]
		laptop.losePower()
		vm.restore(saved)
		vm.bootAlone(1)
		vm.reconnect()
		h.until(alarmWithin, "the alarm", pc.hasStopped)
		laptop.boot()
		h.mustAllStop()
	})
}

// The machine with the only vote is the good one here, although the others have a leader.
func TestRestoredMajorityDoesNotOutvoteTheOnlyVoter(t *testing.T) {
	withFormerOnlyVoter(t, 0, func(h *home, nas *resident, _ folder) {
		one, two := h.residents[1], h.residents[2]
		ofOne, ofTwo := one.copyFolder(), two.copyFolder()
		h.promoteOnly(nas.machine)
		nas.losePower()
		one.restore(ofOne)
		two.restore(ofTwo)
		one.boot()
		two.boot()
		h.until(time.Minute, "a change", func() bool { return slices.ContainsFunc(leadersIn([]*resident{one, two}), (*resident).tryChange) })
		nas.bootAlone(2)
		nas.reconnect()
		h.mustAllStop()
	})
}
