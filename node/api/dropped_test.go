package api

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/format/warning"
	"lanjobs/task/spec/jobfile"
)

// drop lets the first shard of a stage succeed, with something that it has made in vain.
func (c *cluster) drop(job task.JobID, stage int, d task.Dropped) {
	fence := c.grant("n3", job, stage, 0)[0]
	c.confirm("n3", fence)
	c.do(0, &fsm.Report{Node: "n3", Ended: []task.Report{{Job: job, Stage: stage, Fence: fence, Outcome: task.Outcome{End: task.EndExited}, Dropped: d}}})
}

func TestJobHasOneWarningAboutFilesThatItDoesNotMeanToDrop(t *testing.T) {
	c := newCluster(t)
	id := c.submit("name: work\nstages: [{name: a, run: x, results: []}, {name: b, run: x}, {name: c, run: x}]\n")
	for stage := range 3 {
		c.drop(id, stage, task.Dropped{File: fmt.Sprintf("file%d.tgz", stage)})
	}
	warnings := c.jobs("").Items[0].Warnings
	if len(warnings) != 1 {
		t.Fatalf("the warnings are %q", warnings)
	}
	for _, fact := range []string{"stage b", "file1.tgz", "results: []", "workdir"} {
		if !strings.Contains(warnings[0], fact) {
			t.Errorf("%q lacks %q", warnings[0], fact)
		}
	}
}

func TestFilesThatMayBeLostAreADoubtAndNoWarning(t *testing.T) {
	c := newCluster(t)
	id := c.submit("name: work\nrun: x\n")
	fence := c.grant("n3", id, 0, 0)[0]
	c.confirm("n3", fence)
	doubt := []task.Warning{{Kind: warning.MayBeLost, Name: "a.txt is gone"}}
	c.do(0, &fsm.Report{Node: "n3", Ended: []task.Report{{Job: id, Fence: fence, Outcome: task.Outcome{End: task.EndExited}, Warnings: doubt}}})
	j := c.jobs("").Items[0]
	if len(j.Warnings) > 0 || len(j.Doubts) != 1 || !strings.Contains(j.Doubts[0], "a.txt is gone") {
		t.Errorf("got the warnings %q and the doubts %q, want only a doubt about a.txt", j.Warnings, j.Doubts)
	}
}

func TestJobShowsReportedWarningsOfAnyKind(t *testing.T) {
	c := newCluster(t)
	id := c.submit("name: work\nrun: x\n")
	fence := c.grant("n3", id, 0, 0)[0]
	c.confirm("n3", fence)
	reported := []task.Warning{{Kind: warning.Unmounted, Name: "/backup.tar"}, {Kind: "of-a-later-version", Name: "model.pt"}}
	c.do(0, &fsm.Report{Node: "n3", Ended: []task.Report{{Job: id, Fence: fence, Outcome: task.Outcome{End: task.EndExited}, Warnings: reported}}})
	shown := strings.Join(c.jobs("").Items[0].Warnings, "\n")
	for _, fact := range []string{"/backup.tar", "placement.paths", "of-a-later-version", "model.pt"} {
		if !strings.Contains(shown, fact) {
			t.Errorf("%q lacks %q", shown, fact)
		}
	}
}

func TestScheduleShowsWhatItsLastRunHasDropped(t *testing.T) {
	const file = "name: backup\nschedule: {every: 24h, timezone: UTC}\nrun: x\n"
	c := newCluster(t)
	runs := 0
	run := func(dropped string) {
		runs++
		id := task.JobID(fmt.Sprint("jrun", runs))
		c.do(0, &fsm.FireSchedule{Name: "backup", Job: id, Nominal: task.ManualRun + string(id), Manual: true})
		c.drop(id, 0, task.Dropped{File: dropped})
	}
	expect := func(name string) {
		t.Helper()
		var s apitype.ScheduleView
		if err := json.Unmarshal([]byte(c.get("/v1/schedules/backup").body), &s); err != nil || s.Name == "" {
			t.Fatalf("no schedule: %v", err)
		}
		if got := strings.Join(s.Warnings, ""); !strings.Contains(got, name) || name == "" && got != "" || s.Failing {
			t.Errorf("want a warning about %q, got %+v", name, s)
		}
	}
	c.submit(file)
	run("docs.tgz")
	expect("docs.tgz")
	run("")
	expect("")
	run("again.tgz")
	c.submit(file + "workdir: /srv\n")
	expect("")
}

func TestSuccessNamesTheAlertThatItLeavesOpen(t *testing.T) {
	c := newCluster(t)
	submit := func(text string) task.JobID {
		spec, _ := jobfile.Load("job.yaml", []byte("name: work\nretry: {attempts: 1}\n"+text), jobfile.Options{})
		spec.Home.Project = "shop"
		return c.submitSpec(spec)
	}
	failed := submit("run: x\n")
	c.fail("n3", failed, 0, 0, 1)
	c.do(0, &fsm.SetAlert{Alert: task.Alert{Rule: task.RuleJobFailed, Subject: "job=work", Severity: task.SeverityLow, Text: "work failed", Job: failed}, Action: fsm.AlertOpen})
	for text, leavesAlert := range map[string]bool{"run: y\n": false, "run: x\nworkdir: /srv\n": true} {
		c.run("n3", submit(text), 0, 0)
		if alert := c.jobs("").Items[0].OpenAlert; (alert != "") != leavesAlert {
			t.Errorf("%q leaves the alert %q", text, alert)
		}
	}
}
