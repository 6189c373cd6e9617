package web

import (
	"cmp"
	"strings"
	"testing"

	"lanjobs/task/format/apitype"
)

func TestCardsSayWhatAMachineRuns(t *testing.T) {
	_, page := visitPage(t, site(&fakeAPI{role: "viewer"}), "/")
	if mustContain(t, page, `<a href="/jobs/jfilm/main/3">in/take 3.mov <small>film</small>`); strings.Index(page, `id="running"`) > strings.Index(page, `id="machines"`) {
		t.Error("the machines push running jobs down")
	}
}

func TestAMachineThatIsOffIsNotBusy(t *testing.T) {
	const node = `{"id":"n4","name":"pc","state":"STATE","slots":2,"running":2,"cpus":2,"load":{"cpu":1.7,"mem_free_mb":3072,"disk_free_mb":51200}}`
	for _, state := range []string{"ready", "silent"} {
		h := site(&fakeAPI{role: "viewer", replace: func(path, reply string) string {
			if path == "/v1/nodes" {
				reply = `{"items":[` + node + `]}`
			} else if path == "/v1/nodes/n4" {
				reply = node
			}
			return strings.Replace(reply, "STATE", state, 1)
		}})
		for _, path := range []string{"/machines", "/machines/n4"} {
			_, page := visitPage(t, h, path)
			for _, fact := range []string{"2 of 2", "1.7 of 2", "3 GiB", "50 GiB"} {
				if strings.Contains(page, fact) != (state == "ready") {
					t.Errorf("%s of a machine that is %s is wrong about %q", path, state, fact)
				}
			}
		}
	}
}

func TestAFailedBackupIsNotHealthy(t *testing.T) {
	const failed = `{"id":"a1","rule":"job_failed","severity":"high","text":"backup failed"`
	const note = `{"id":"a2","severity":"note","text":"late waits"}` // "lanjobs status" does not count it
	for _, x := range []struct{ status, alerts, want string }{
		{"", "", "✓</span> healthy"},
		{`,"alerts":[` + failed + `}]`, failed + "}," + note, "✕</span> 1 problem"},
		{`,"known_alerts":1`, failed + `,"acknowledged_by":"anna"}`, "!</span> 1 known problem"},
	} {
		replies := map[string]string{"/v1/status": `{"health":"healthy"` + x.status + `}`, "/v1/alerts": `{"items":[` + x.alerts + `]}`}
		h := site(&fakeAPI{role: "viewer", replace: func(path, reply string) string { return cmp.Or(replies[path], reply) }})
		for _, path := range []string{"/", "/cluster"} {
			_, page := visitPage(t, h, path)
			if mustContain(t, page, x.want); x.alerts != "" && (strings.Contains(page, "healthy") || strings.Contains(page, "All is well")) {
				t.Errorf("%s says that all is well, despite %s", path, x.alerts)
			}
		}
	}
}

func TestMachineBeginsWithItsTasks(t *testing.T) {
	_, page := visitPage(t, site(&fakeAPI{role: "viewer"}), "/machines/n4")
	top, _, _ := strings.Cut(page, "<dl>")
	mustContain(t, top, "transcode", `href="/jobs/j7k3q9/segments/5"`, "&lt;anna&gt;", "4m12s", "30%")
	if strings.Contains(page, "4m41s") {
		t.Error("the page shows the rest of the lease, which looks like the time to finish")
	}
}

func TestMachineSaysWhatItStores(t *testing.T) {
	_, page := visitPage(t, site(&fakeAPI{role: "viewer"}), "/machines/n4")
	mustContain(t, page, "job files", "3.0 MB", "rm &lt;old&gt;")
	if strings.Contains(page, "set aside") {
		t.Error("a kind without files has a row")
	}
}

func TestTheHeadlineSaysWhichLossTheClusterSurvives(t *testing.T) {
	ready, off := apitype.NodeView{State: apitype.NodeReady}, apitype.NodeView{State: apitype.NodeSilent}
	drained := apitype.NodeView{State: apitype.NodeDraining}
	for want, status := range map[string]apitype.ClusterView{
		"1 machine.":                             {Voters: 1, Nodes: []apitype.NodeView{ready}},
		"2 machines. pc must stay on.":           {Voters: 1, LeaderName: "pc", Nodes: []apitype.NodeView{ready, ready}},
		"3 machines. Work goes on if one fails.": {Voters: 3, Survives: 1, Nodes: []apitype.NodeView{ready, ready, ready}},
		"2 of 3 machines ready. Work may stop":   {Voters: 3, Nodes: []apitype.NodeView{ready, ready, off}},
		"No machine takes work.":                 {Voters: 3, Survives: 1, Nodes: []apitype.NodeView{drained, drained, drained}},
		"1 of 3 machines ready. Work may stop":   {Voters: 3, Survives: 1, Nodes: []apitype.NodeView{ready, drained, drained}},
		"New jobs cannot start.":                 {Voters: 3, Health: apitype.NoLeader, Nodes: []apitype.NodeView{ready, off, off}},
	} {
		mustContain(t, summaryOf(&status), want)
	}
}

func TestAPageSaysOnceThatAMachineIsSilent(t *testing.T) {
	for _, path := range []string{"/", "/jobs/j7k3q9"} {
		_, page := visitPage(t, site(&fakeAPI{role: "viewer"}), path)
		if n := strings.Count(page, "mini-2 does not answer"); n != 1 {
			t.Errorf("%s says it %d times, want once", path, n)
		}
	}
}

func TestPagesClaimOnlyWhatIsKnown(t *testing.T) {
	const (
		machines = `"nodes":[{"name":"a","state":"ready"},{"name":"b","state":"ready"},{"name":"c","state":"ready"}]`
		tolerant = `{"health":"healthy","voters":3,"survives":1,` + machines + `}`
		fragile  = `{"health":"healthy","voters":1,` + machines + `}`
		stale    = `{"health":"no_leader","stale_seconds":12,"nodes":[{"name":"a","state":"silent","seen_seconds":2}]}`
		none     = `{"items":[]}`
		failing  = `{"items":[{"id":"j1","state":"running","shards":{"total":2,"running":1,"failed":1}}]}`
	)
	for _, x := range []struct{ path, status, jobs, want, not string }{
		{"/", tolerant, none, "All is well", "Why?"},
		{"/", fragile, none, "Why?", "All is well"},
		{"/", tolerant, failing, "Nothing.", "All is well"},
		{"/", tolerant, none, "Nothing runs.", "Submit a job"},
		{"/", tolerant, none, "Running tasks that the leader saw", "Running tasks <b>"},
		{"/", stale, none, "last contact at least 2s ago", "All is well"},
		{"/alerts", stale, none, "shows a problem", "All is well"},
		{"/alerts", tolerant, none, "There are no alerts.", "shows a problem"},
		{"/machines", tolerant, none, "Estimated speed", "<th>Speed"},
		{"/jobs?q=golf.gz", tolerant, none, "but no results", "Older jobs"},
	} {
		replies := map[string]string{"/v1/status": x.status, "/v1/alerts": none, apitype.ListFolds.Path: x.jobs, apitype.ListJobs.Path: x.jobs}
		api := &fakeAPI{role: "viewer", replace: func(path, reply string) string { return cmp.Or(replies[path], reply) }}
		_, page := visitPage(t, site(api), x.path)
		if !strings.Contains(page, x.want) || strings.Contains(page, x.not) {
			t.Errorf("%s must say %q, and not %q", x.path, x.want, x.not)
		}
	}
}
