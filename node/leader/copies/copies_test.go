package copies_test

import (
	"fmt"
	"testing"

	"lanjobs/fsm"
	"lanjobs/node/leader/copies"
	"lanjobs/node/leader/plan/plantest"
	"lanjobs/task"
	"lanjobs/task/policy/speed"
)

func TestLogBackup(t *testing.T) {
	machine := func(id, host string, laptop bool) task.NodeInfo {
		n := plantest.Node(id)
		n.Host, n.Laptop = host, laptop
		return n
	}
	s := plantest.NewLedger(t, machine("a", "h1", false), machine("twin", "h1", false), machine("laptop", "h2", true), machine("small", "h3", false), machine("big", "h4", false))
	loads := map[task.NodeID]task.Load{"small": {DiskFreeMB: 5000}, "big": {DiskFreeMB: 90_000}}
	load := func(id task.NodeID) copies.Report { return copies.Report{Load: loads[id]} }
	expect := func(what string, now, want task.NodeID) {
		t.Helper()
		if got := copies.LogBackup(s, load, "a", now, false); got != want {
			t.Errorf("%s: %q, want %q", what, got, want)
		}
	}
	expect("the most space", "", "big")
	expect("the present one stays", "laptop", "laptop")
	expect("never the machine itself", "a", "big")
	if got := copies.LogBackup(s, load, "a", "big", true); got != "small" {
		t.Errorf("the present one does not answer, and is replaced by %q", got)
	}
	loads["big"] = task.Load{DiskFreeMB: 100}
	expect("the present one is full", "big", "small")
	plantest.Apply(t, s, &fsm.SetOnline{Node: "small"})
	expect("the present one is silent", "small", "laptop")
	plantest.Apply(t, s, &fsm.SetNode{Node: "laptop", Action: fsm.NodeRemove})
	expect("only a node on the same hardware is left", "laptop", "twin")
	loads["twin"] = task.Load{Disk: "full"}
	expect("nobody is left", "twin", "")
}

func TestLogBackupPrefersHighUptime(t *testing.T) {
	s := plantest.NewLedger(t, plantest.Node("a"), plantest.Node("b"), plantest.Node("c"))
	away := func(on bool, hours int) {
		plantest.Apply(t, s, &fsm.SetOnline{Node: "b", Online: on})
		s.ApplyEntry(s.Index+1, &fsm.Entry{Leader: "a", Idle: task.Millis(hours) * task.Hour})
	}
	away(true, 1)
	away(false, 48)
	away(true, 1)
	if got := copies.LogBackup(s, func(id task.NodeID) copies.Report { return copies.Report{DiskFreeMB: 9000 * len(id)} }, "a", "", false); got != "c" {
		t.Errorf("%q, which was away for two days", got)
	}
}

func TestMachineBehindASlowLinkKeepsCopiesLast(t *testing.T) {
	s := fsm.New()
	for _, id := range []string{"pc", "laptop", "nas"} {
		n := plantest.Node(id)
		n.Level = fsm.Level
		plantest.Apply(t, s, &fsm.RegisterNode{Info: n, Incarnation: 1})
	}
	plantest.Apply(t, s, &fsm.NoteSpeeds{News: speed.Book{Links: []speed.Link{{From: "pc", To: "laptop", Rate: 2_500_000}}}})
	if first := copies.Keepers(s, func(task.NodeID) copies.Report { return copies.Report{} }, "pc", "")[0]; first.Name() != "nas" {
		t.Errorf("the first keeper is %s", first.Name())
	}
}

// The machines join one after the other, and the first has the largest disk.
func TestNoMachineGetsTheCopiesOfAll(t *testing.T) {
	s := fsm.New()
	load := func(id task.NodeID) copies.Report {
		if id == "m0" {
			return copies.Report{DiskFreeMB: 900_000}
		}
		return copies.Report{DiskFreeMB: 9000}
	}
	backups := map[task.NodeID]task.NodeID{}
	for i := range 100 {
		plantest.Apply(t, s, &fsm.RegisterNode{Info: plantest.Node(fmt.Sprint("m", i)), Incarnation: 1})
		for _, n := range s.Nodes.All() {
			backups[n.Info.ID] = copies.LogBackup(s, load, n.Info.ID, backups[n.Info.ID], false)
		}
	}
	logs, results := map[task.NodeID]int{}, map[task.NodeID]int{}
	for id, backup := range backups {
		logs[backup]++
		results[copies.Keepers(s, load, id, "")[0].Info.ID]++
		other := copies.LogBackup(s, load, id, backup, true)
		if other == backup || copies.LogBackup(s, load, id, other, false) != other {
			t.Errorf("%s does not stay with %s after %s has refused", id, other, backup)
		}
	}
	for id := range backups {
		if logs[id] > 9 || results[id] > 9 {
			t.Errorf("%s gets the logs of %d machines and the results of %d", id, logs[id], results[id])
		}
	}
	if logs[""] > 0 {
		t.Errorf("%d machines have no backup", logs[""])
	}
}

func TestFrozenMachineBacksUpNoLogs(t *testing.T) {
	s := plantest.NewLedger(t, plantest.Node("pc"), plantest.Node("laptop"), plantest.Node("nas"))
	report := func(id task.NodeID) copies.Report { return copies.Report{Frozen: id == "laptop"} }
	if got := copies.LogBackup(s, report, "pc", "laptop", false); got != "nas" {
		t.Errorf("the backup is on %q", got)
	}
}
