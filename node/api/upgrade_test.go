package api

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

func upgradeBody(version string, level int, systems ...string) string {
	programs := task.Map(systems, func(system string) string {
		return fmt.Sprintf(`{"system": %q, "size": 9, "sha256": %q}`, system, strings.Repeat("a", 64))
	})
	return fmt.Sprintf(`{"version": %q, "level": %d, "programs": [%s]}`, version, level, strings.Join(programs, ","))
}

var allSystems = []string{"darwin/amd64", "linux/amd64", "windows/amd64"}

// upgradable returns a cluster whose members know lanjobs upgrade.
func upgradable(t *testing.T) *cluster {
	c := newCluster(t)
	for _, n := range c.state.Nodes.Members() {
		info := n.Info
		info.Level = fsm.Level
		c.do(0, &fsm.RegisterNode{Info: info, Incarnation: 2})
	}
	return c
}

func TestRefusedUpgradesChangeNothing(t *testing.T) {
	good := upgradeBody("1.5.0", fsm.Level, allSystems...)
	mixed := upgradable(t)
	old := mixed.state.Nodes.Get("n3").Info
	old.Level = task.OldestLevel - 1
	mixed.do(0, &fsm.RegisterNode{Info: old, Incarnation: 3})
	mixed.ask("POST", "/v1/upgrade?dry_run=1", good).problem(409, "conflict", "the level of nas")
	mixed.do(0, &fsm.RaiseLevel{Level: fsm.Level})
	mixed.ask("POST", "/v1/upgrade?dry_run=1", upgradeBody("1.5.0", fsm.Level+1, allSystems...)).ok(nil) // nas is too old to hold it back
	c := upgradable(t)
	c.ask("POST", "/v1/upgrade", upgradeBody("1.3.9", fsm.Level, allSystems...)).problem(409, "conflict", "Use 1.4.0 or a newer version")
	c.ask("POST", "/v1/upgrade", upgradeBody("3.0.0", fsm.Level+2, allSystems...)).problem(409, "conflict", fmt.Sprintf("a version of level %d", fsm.Level+1))
	c.ask("POST", "/v1/upgrade", upgradeBody("3.0.0", fsm.Level-1, allSystems...)).problem(409, "conflict", fmt.Sprintf("a version of level %d", fsm.Level))
	for body, words := range map[string]string{
		upgradeBody("1.5.0", fsm.Level, "linux/amd64"):                "no program for darwin/amd64 (mini-1, mini-2), windows/amd64 (pc-win)",
		upgradeBody("1.5.0", fsm.Level, "linux/amd64", "linux/amd64"): "two programs",
		upgradeBody("1.5.0", fsm.Level):                               "0 programs",
		upgradeBody("latest", fsm.Level, allSystems...):               "cannot be compared",
		strings.Replace(good, "aaaa", "../.", 1):                      "SHA-256",
		strings.Replace(good, "{", `{"healthy_for_seconds": 0.1,`, 1): "from 1 to 3600",
	} {
		c.ask("POST", "/v1/upgrade", body).problem(400, "invalid", words)
	}
	c.letIn()
	c.asClient("operator", "operator", "POST", "/v1/upgrade", good).problem(403, "not_allowed", "admin")
	c.asClient("operator", "operator", "DELETE", "/v1/upgrade", "").problem(403, "not_allowed", "admin")
	var v apitype.UpgradeView
	c.ask("POST", "/v1/upgrade?dry_run=1", good).ok(&v)
	if v.State != task.UpgradeRunning || c.state.Cluster.Upgrade.Version != "" {
		t.Errorf("a dry run shows %+v, and the ledger has %+v", v, c.state.Cluster.Upgrade)
	}
}

// The oldest node would fetch the program, refuse it, and stop the upgrade half-way.
func TestUpgradeNeedsALevelThatEveryMemberAccepts(t *testing.T) {
	c := upgradable(t)
	c.ask("POST", "/v1/upgrade?dry_run=1", upgradeBody("1.6.0", fsm.Level+1, allSystems...)).ok(nil)
	old := c.state.Nodes.Get("n3").Info
	old.Level = task.OldestLevel
	c.do(0, &fsm.RegisterNode{Info: old, Incarnation: 3})
	c.ask("POST", "/v1/upgrade?dry_run=1", upgradeBody("1.6.0", fsm.Level, allSystems...)).ok(nil)
	advice := fmt.Sprintf("First upgrade to a version of level %d", fsm.Level)
	c.ask("POST", "/v1/upgrade?dry_run=1", upgradeBody("1.6.0", fsm.Level+1, allSystems...)).problem(409, "conflict", advice)
}

func TestAnUpgradeShowsInStatus(t *testing.T) {
	c := upgradable(t)
	shows := func(notice, note string) {
		t.Helper()
		var v apitype.ClusterView
		c.get("/v1/status").ok(&v)
		noticed := slices.ContainsFunc(v.Notices, func(text string) bool { return strings.Contains(text, notice) && strings.Contains(text, "upgrade") })
		if noticed != (notice != "") || v.Nodes[2].Note != note {
			t.Errorf("the notices are %q and nas has the note %q; want %q and %q", v.Notices, v.Nodes[2].Note, notice, note)
		}
	}
	second := upgradeBody("1.6.0", fsm.Level, allSystems...)
	c.ask("POST", "/v1/upgrade", upgradeBody("1.5.0", fsm.Level+1, allSystems...)).ok(nil)
	shows("1.5.0 is done on 0 of 4 machines", "waits for its turn to upgrade")
	c.ask("POST", "/v1/upgrade", second).problem(409, "conflict", "which anna started, is still under way")
	c.do(0, &fsm.StepUpgrade{Node: "n3", Action: fsm.UpgradeBegin, Version: "1.5.0"})
	shows("nas tries the new version", "tries the new version")
	c.do(0, &fsm.StepUpgrade{Node: "n3", Action: fsm.UpgradeFail, Version: "1.5.0", Problem: "it crashed"})
	shows("has stopped at nas: it crashed", "has stopped the upgrade")
	c.ask("POST", "/v1/upgrade", second).ok(nil)
	var before apitype.UpgradeView
	if c.ask("DELETE", "/v1/upgrade", "").ok(&before); before.Version != "1.6.0" {
		t.Errorf("%+v was cancelled", before)
	}
	shows("", "")
}

// The command of 0.14.0 prints the hint of a running upgrade, and knows nothing else about the new defaults.
func TestRunningUpgradeNamesTheSchedulesThatChange(t *testing.T) {
	c := upgradable(t)
	c.submitSpec(&task.Spec{Name: "night", Queue: task.DefaultQueue, Schedule: &task.Schedule{Every: task.Day, Overlap: task.OverlapSkip},
		Stages: []task.StageSpec{{Name: "main", When: task.WhenSuccess, Run: "dump | gzip", Shards: 1, Lease: task.DefaultLease(task.DefaultTTL), Retry: task.DefaultRetry()}}})
	var v apitype.UpgradeView
	c.ask("POST", "/v1/upgrade", upgradeBody("1.5.0", fsm.Level, allSystems...)).ok(&v)
	if !strings.Contains(v.Hint, "night") || !strings.Contains(v.Hint, "${NAME:-}") {
		t.Errorf("got the hint %q, want the schedule and its step", v.Hint)
	}
}
