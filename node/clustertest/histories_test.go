package clustertest

import (
	"context"
	"fmt"
	"hash/crc32"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"lanjobs/fsm"
	"lanjobs/node/raft/histories"
	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/transport"
)

// This file tests "two histories are never silent" (docs/internals/laws.md). Every other simulation checks in machine.crash that no node
// reports a split.

// alarmWithin is how soon machines that can reach each other have all stopped.
const alarmWithin = 2 * time.Minute

// change commits some commands on a machine, as soon as it leads.
func (r *resident) change(count int) {
	r.home.t.Helper()
	for range count {
		r.home.until(time.Minute, "a change on "+r.name, r.tryChange)
	}
	time.Sleep(time.Second) // the followers hear of the commit
}

func (r *resident) tryChange() bool {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	id := fmt.Sprint("t", r.home.rand.Int63())
	return commit(ctx, r.core, &fsm.CreateToken{ID: id, Hash: []byte(id), TTL: task.Day, Uses: 1}) == nil
}

// bootAlone starts a machine before its network, and lets it commit some commands.
func (r *resident) bootAlone(changes int) {
	r.home.unplug(r)
	r.activity = isAwake
	r.startNode(false)
	r.change(changes)
}

func (r *resident) reconnect() {
	r.home.net.Restore(r.id)
	r.home.plugIn(r)
}

func (r *resident) hasStopped() bool { return r.core.Split() != nil && r.core.Raft.Ended() }

// mustAllStop waits until all machines have stopped, and checks that each still has what it has applied.
func (h *home) mustAllStop() {
	h.t.Helper()
	h.until(alarmWithin, "the alarm on all machines", func() bool { return len(h.where((*resident).hasStopped)) == len(h.residents) })
	h.mustKeepWhatWasApplied()
}

func (h *home) mustKeepWhatWasApplied() {
	h.t.Helper()
	for _, r := range h.residents {
		for index, sum := range r.commands.all() {
			var e raft.Log
			isOverwritten := r.log.GetLog(index, &e) == nil && crc32.ChecksumIEEE(e.Data) != sum
			last, _ := r.log.LastIndex()
			if isOverwritten || index > last {
				h.t.Fatalf("%s has lost the command that it has applied at %d", r, index)
			}
		}
	}
}

// lostCommand names a command that a machine has applied and that the leader has not, or returns "".
func (h *home) lostCommand(leader *resident) string {
	kept := leader.commands.all()
	for _, r := range h.residents {
		for index, sum := range r.commands.all() {
			if kept[index] != sum {
				return fmt.Sprintf("%s has applied a command at %d that the leader %s has not", r, index, leader)
			}
		}
	}
	return ""
}

// mustHaveOneHistory checks that the cluster works, and that its leader has all that any machine has applied.
func (h *home) mustHaveOneHistory() {
	h.t.Helper()
	h.mustBeOneCluster()
	h.until(time.Minute, "a change", func() bool { return slices.ContainsFunc(leadersIn(h.residents), (*resident).tryChange) })
	h.checkAll()
	for _, leader := range leadersIn(h.residents) {
		if lost := h.lostCommand(leader); lost != "" {
			h.t.Fatalf("nobody has raised an alarm, but %s", lost)
		}
	}
}

// withStandBy plays a home in which a NAS has the only vote, and a PC a copy of the log.
func withStandBy(t *testing.T, play func(h *home, nas, pc *resident)) {
	inHome(t, 1, setup{}, func(h *home, nas *resident) {
		h.keepsNotes = true
		pc := h.joinAll(nas, 1, setup{})[0]
		h.promoteOnly(nas.machine)
		h.until(time.Minute, "a stand-by", pc.core.Raft.HasCopy)
		nas.change(1)
		play(h, nas, pc)
	})
}

// In each case the NAS is restored from a copy that lacks changes. All machines stop, stay stopped, and call the history of the PC the newer one.
func TestRestoredVoterStopsTheCluster(t *testing.T) {
	// goOnAlone lets the restored NAS work before it meets the PC.
	goOnAlone := func(nas *resident, saved folder, changes int) {
		nas.restore(saved)
		nas.bootAlone(changes)
		nas.reconnect()
	}
	for name, play := range map[string]func(h *home, nas, pc *resident, saved folder){
		"it reaches the stand-by at its start": func(h *home, nas, _ *resident, saved folder) {
			nas.restore(saved)
			nas.boot()
			h.mustAllStop()
			if got, want := len(nas.commands.all()), len(saved.commands.all()); got != want {
				h.t.Errorf("the restored voter has led: it has applied %d commands, and its copy had %d", got, want)
			}
		},
		"the stand-by has crashed": func(_ *home, nas, pc *resident, saved folder) {
			nas.restore(saved)
			pc.restart()
			nas.boot()
		},
		"its log is still shorter": func(_ *home, nas, _ *resident, saved folder) { goOnAlone(nas, saved, 1) },
		"its log has grown longer": func(_ *home, nas, _ *resident, saved folder) { goOnAlone(nas, saved, 40) },
		"the terms are equal": func(h *home, nas, pc *resident, saved folder) {
			nas.restart()
			nas.change(3)
			nas.restore(saved)
			nas.bootAlone(40)
			if a, b := nas.core.Raft.Library.CurrentTerm(), pc.core.Raft.Library.CurrentTerm(); a != b {
				h.t.Fatalf("the terms are %d and %d", a, b)
			}
			nas.reconnect()
		},
		"its log is compacted": func(_ *home, nas, _ *resident, saved folder) {
			nas.restore(saved)
			nas.bootAlone(40)
			nas.compact()
			nas.restart()
			nas.reconnect()
		},
		"the vote has left and returned, and only a machine that missed the return answers": func(h *home, nas, pc *resident, _ folder) {
			lagging := h.joinAll(nas, 1, setup{})[0]
			h.until(time.Minute, "a second stand-by", lagging.core.Raft.HasCopy)
			nas.change(1)
			saved := nas.copyFolder()
			h.promoteOnly(pc.machine)
			pc.change(2)
			lagging.losePower()
			h.promoteOnly(nas.machine)
			nas.change(2)
			nas.restore(saved)
			pc.losePower()
			lagging.boot()
			nas.boot()
			time.Sleep(time.Minute)
			pc.boot()
		},
		"it has got the vote after the copy": func(h *home, nas, pc *resident, _ folder) {
			h.promoteOnly(pc.machine)
			pc.change(1)
			time.Sleep(time.Second)
			saved := nas.copyFolder()
			h.promoteOnly(nas.machine)
			nas.change(2)
			nas.restore(saved)
			nas.boot()
		},
		"a third machine returns later": func(h *home, nas, _ *resident, saved folder) {
			late := h.joinAll(nas, 1, setup{})[0]
			nas.change(1)
			late.losePower()
			goOnAlone(nas, saved, 1)
			h.until(alarmWithin, "the alarm", nas.hasStopped)
			late.boot()
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			withStandBy(t, func(h *home, nas, pc *resident) {
				saved := nas.copyFolder()
				nas.change(10)
				play(h, nas, pc, saved)
				h.mustAllStop()
				for _, r := range h.residents {
					r.restart()
					if !r.hasStopped() {
						t.Fatalf("%s takes part again after a restart", r)
					}
					if newest, older := histories.Ranked(r.core.Split()); newest.Node == nas.id || older.Node != nas.id {
						t.Errorf("%s calls %v newer than %v", r, h.named(newest.Node), h.named(older.Node))
					}
				}
			})
		})
	}
}

// Raft takes entries of equal terms for equal. So the leader also looks for the last entry of a stand-by that has forgotten what it applied.
func TestEqualTermsAreComparedWithoutARecord(t *testing.T) {
	withStandBy(t, func(h *home, nas, pc *resident) {
		saved := nas.copyFolder()
		nas.restart()
		nas.change(3)
		nas.restore(saved)
		pc.losePower()
		pc.notes = &notes{}
		nas.bootAlone(40)
		pc.boot()
		nas.reconnect()
		h.mustAllStop()
	})
}

// A leader of a later term has written none of the entries that differ, so only the stand-by's comparison of the logs finds them.
func TestEqualTermsAreComparedUnderALaterLeader(t *testing.T) {
	withStandBy(t, func(h *home, nas, pc *resident) {
		saved := nas.copyFolder()
		nas.restart()
		nas.change(3)
		nas.restore(saved)
		pc.losePower()
		pc.notes = &notes{}
		nas.bootAlone(40)
		nas.restart()
		nas.change(1)
		pc.boot()
		nas.reconnect()
		h.mustAllStop()
	})
}

func TestMemberThatJoinedAfterTheCopyRaisesTheAlarm(t *testing.T) {
	inHome(t, 1, setup{}, func(h *home, nas *resident) {
		nas.change(1)
		saved := nas.copyFolder()
		pc := h.joinAll(nas, 1, setup{})[0]
		h.until(time.Minute, "a stand-by", pc.core.Raft.HasCopy)
		nas.change(10)
		nas.restore(saved)
		nas.boot()
		h.mustAllStop()
	})
}

// Both sides send a message, and each learns which logins the other has. Neither lets a client in meanwhile.
func TestBothSidesOfASplitAlertAndTellTheirLogins(t *testing.T) {
	p := &phone{got: map[string]int{}}
	withStandBy(t, func(h *home, nas, pc *resident) {
		h.phone = p
		pc.restart()
		h.propose(&fsm.SetChannel{Name: "phone", URL: new("https://example.com/x")})
		h.propose(&fsm.CreateToken{ID: "login", Hash: []byte("login"), TTL: task.Hour, Uses: 1, Role: fsm.RoleAdmin})
		h.propose(&fsm.AdmitClient{TokenHash: []byte("login"), ID: "stolen", Key: []byte("key")})
		saved := nas.copyFolder()
		h.propose(&fsm.RemoveClient{ID: "stolen"})
		time.Sleep(time.Second)
		nas.restore(saved)
		nas.boot()
		h.mustAllStop()
		time.Sleep(5 * time.Minute)
		if _, all := p.messages(); all != 2 {
			t.Errorf("two machines have sent %d messages", all)
		}
		for _, r := range h.residents {
			for _, side := range r.core.Split() {
				isRestored := side.Node == nas.id
				if side.Access == nil || slices.Contains(side.Access.Clients, "stolen") != isRestored || side.IsCopy != isRestored {
					t.Errorf("%s knows of %v: %+v, %+v", r, h.named(side.Node), side, side.Access)
				}
			}
			r.core.Ledger.Read(func(s *fsm.State) {
				if len(s.Clients) > 0 {
					t.Errorf("%s lets a revoked login in", r)
				}
			})
		}
	})
}

// Two restored voters are a majority. They work until they meet the third, and then all stop.
func TestTwoOfThreeVotersAreRestored(t *testing.T) {
	inHome(t, 1, setup{}, func(h *home, nas *resident) {
		h.keepsNotes = true
		others := h.joinAll(nas, 2, setup{})
		pc, laptop := others[0], others[1]
		h.untilVoters()
		ofNAS, ofPC := nas.copyFolder(), pc.copyFolder()
		h.named(h.leader().id)[0].change(10)
		laptop.losePower()
		nas.restore(ofNAS)
		pc.restore(ofPC)
		nas.boot()
		pc.boot()
		h.until(time.Minute, "a change", func() bool { return slices.ContainsFunc(leadersIn([]*resident{nas, pc}), (*resident).tryChange) })
		laptop.boot()
		h.mustAllStop()
	})
}

func TestRestoreHealsIfOthersVote(t *testing.T) {
	for name, play := range map[string]func(h *home, nas, pc *resident) (saved folder){
		"the vote has moved": func(h *home, nas, pc *resident) folder {
			saved := nas.copyFolder()
			h.promoteOnly(pc.machine)
			pc.change(10)
			return saved
		},
		"one of three voters": func(h *home, nas, _ *resident) folder {
			h.joinAll(nas, 1, setup{})
			h.propose(&fsm.SetNode{Node: nas.id, Action: fsm.NodeAuto})
			h.untilVoters()
			saved := nas.copyFolder()
			h.named(h.leader().id)[0].change(10)
			return saved
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			withStandBy(t, func(h *home, nas, pc *resident) {
				nas.restore(play(h, nas, pc))
				nas.boot()
				h.mustHaveOneHistory()
				h.promoteOnly(nas.machine)
				nas.restart()
				nas.change(1)
			})
		})
	}
}

// A lagging stand-by still takes the restored machine for the only voter. The real one is off, and will heal it.
func TestRestoredStandByWaitsForASilentMachine(t *testing.T) {
	withStandBy(t, func(h *home, nas, pc *resident) {
		lagging := h.joinAll(nas, 1, setup{})[0]
		h.until(time.Minute, "a second stand-by", lagging.core.Raft.HasCopy)
		h.promoteOnly(pc.machine)
		time.Sleep(time.Second)
		saved := nas.copyFolder()
		h.promoteOnly(nas.machine)
		nas.change(2)
		time.Sleep(time.Second)
		lagging.losePower()
		h.promoteOnly(pc.machine)
		pc.change(2)
		pc.losePower()
		nas.restore(saved)
		nas.boot()
		lagging.boot()
		time.Sleep(alarmWithin)
		pc.boot()
		h.mustHaveOneHistory()
	})
}

func eachHousehold(t *testing.T, seeds int, play func(f *fate)) {
	tier.Slow(t)
	for seed := range int64(tier.Seeds(t, seeds)) {
		seed += tier.FirstSeed()
		t.Run(strconv.FormatInt(seed, 10), func(t *testing.T) {
			t.Parallel()
			inHome(t, seed, setup{}, func(h *home, founder *resident) {
				f := newFate(seed)
				f.home = h
				h.joinAll(founder, oneOf(f, 1, 1, 2, 2, 3), setup{})
				h.settle()
				if f.chance(0.4) {
					h.promoteOnly(oneOf(f, h.residents...).machine)
				}
				play(f)
			})
		})
	}
}

// live lets machines come and go, while each leader takes changes.
func (f *fate) live(events int, after func()) {
	for range events {
		f.comeOrGo(oneOf(f, f.residents...))
		time.Sleep(oneOf(f, 0, 2*time.Second, 20*time.Second))
		f.work()
		after()
	}
}

func (f *fate) work() {
	for _, leader := range leadersIn(f.where((*resident).isAwake)) {
		for range oneOf(f, 0, 1, 5, 20) {
			if !leader.tryChange() {
				break
			}
		}
	}
}

func (r *resident) isAwake() bool { return r.activity == isAwake }

func (f *fate) bringAllBack() {
	for _, r := range f.residents {
		for !r.isPresent() {
			f.comeOrGo(r)
		}
	}
}

// Machines lose their power, lag behind, keep uncommitted entries, and get snapshots. None reports a split, or a copy that differs.
func TestHouseholdsWithoutARestoreRaiseNoAlarm(t *testing.T) {
	eachHousehold(t, 3, func(f *fate) {
		f.live(14, func() {
			if awake := f.where((*resident).isAwake); len(awake) > 0 && f.chance(0.4) {
				oneOf(f, awake...).compact()
			}
		})
		f.bringAllBack()
		f.mustBeOneCluster()
		f.untilCompared()
		f.checkAll()
	})
}

// A machine is restored from a copy at any moment. Afterwards either no applied command is lost, or all machines have kept theirs,
// and either all have stopped or only the restored one.
func TestHouseholdsWithARestoredFolder(t *testing.T) {
	eachHousehold(t, 4, func(f *fate) {
		f.keepsNotes = true
		victim := oneOf(f, slices.Concat(f.residents, leadersIn(f.residents), leadersIn(f.residents))...)
		f.live(f.dice.Intn(3), nothing)
		saved := victim.copyFolder()
		f.work()
		time.Sleep(oneOf(f, 0, time.Second))
		f.live(f.dice.Intn(4), nothing)
		if !victim.isAwake() && victim.activity != isOff {
			victim.wake()
		}
		victim.restore(saved)
		f.live(f.dice.Intn(5), nothing)
		f.bringAllBack()
		time.Sleep(togetherWithin)
		alarmed := f.where(func(r *resident) bool { return r.core.Split() != nil })
		f.t.Logf("%d machines, alarm: %v", len(f.residents), len(alarmed) > 0)
		if len(alarmed) == 0 {
			f.mustHaveOneHistory()
			return
		}
		f.until(alarmWithin, "a decision", func() bool { return !victim.core.Split().Rollback().IsPending() })
		if victim.core.Split().Rollback().IsConfirmed() {
			f.mustStopAlone(victim)
		} else {
			f.mustAllStop()
		}
		f.mustHaveLostSomething(alarmed[0].core.Split())
	})
}

// mustHaveLostSomething fails the test if each of the two sides of a split has all that the other has applied or stored.
func (h *home) mustHaveLostSomething(split transport.Split) {
	for _, pair := range [][2]transport.Side{{split[0], split[1]}, {split[1], split[0]}} {
		one, other := h.named(pair[0].Node)[0], h.named(pair[1].Node)[0]
		for index, sum := range one.commands.all() {
			var e raft.Log
			if other.log.GetLog(index, &e) != nil || crc32.ChecksumIEEE(e.Data) != sum {
				return
			}
		}
	}
	h.t.Errorf("a false alarm: %+v", split)
}
