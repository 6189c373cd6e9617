package why

import (
	"encoding/json"
	"strings"
	"testing"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/task"
	"lanjobs/task/spec/jobfile"
)

// runJobFile runs a job file to its end, and returns the stages that have had a task, and what the job says about work that was held back.
// Tasks of the stage "bad" exit with the given code; in a broadcast only that on machine b does.
func runJobFile(t *testing.T, text string, code int) (ran, said string) {
	t.Helper()
	spec, diags := jobfile.Load("job.yaml", []byte("name: t\n"+text), jobfile.Options{})
	if spec == nil {
		t.Fatal(jobfile.Render("job.yaml", diags))
	}
	c := newCluster(t, stage(nil))
	c.upgrade()
	for i := range spec.Stages {
		spec.Stages[i].Retry.Initial = 0
	}
	data, err := json.Marshal(spec)
	if err != nil {
		t.Fatal(err)
	}
	c.do(&fsm.SubmitJob{RequestID: "t", Job: "t", Spec: data, Digest: []byte("t")})
	job := func() *fsm.Job { return c.state.Jobs.Get("t") }
	for i, st := range spec.Stages {
		for job().Grantable(i) > 0 {
			k := job().NextReady(i, 0)
			node := task.NodeID("b")
			if st.Broadcast {
				node = job().PinnedTo(i, k)
			}
			fence := c.do(&fsm.Grant{Node: node, Incarnation: 1, Job: "t", Stage: i, Shards: []int{k}})[0].Fences[0]
			o := task.Outcome{End: task.EndExited}
			if st.Name == "bad" && node == "b" {
				o.ExitCode = code
			}
			c.do(&fsm.Report{Node: node, Ended: []task.Report{{Job: "t", Stage: i, Shard: k, Fence: fence, Outcome: o}}})
			ran += " " + st.Name
		}
	}
	e := New(&plan.View{State: c.state, Now: c.state.Clock, Self: "leader", Nodes: c.nodes}, members{})
	said = strings.Join(e.HeldBack(job()), "\n")
	listsFix := false
	for _, w := range e.Job(job(), func(int, int) bool { return true }) {
		listsFix = listsFix || strings.HasPrefix(w.Fix, "if ") && strings.Contains(said, w.Fix[len("if "):])
	}
	if listsFix != (said != "") {
		t.Errorf("%s\nshow --why names the fix: %v; the job says %q", text, listsFix, said)
	}
	return strings.TrimSpace(ran), said
}

// upgrade ends the cluster's first job, and gives its machines the current level.
func (c *cluster) upgrade() {
	c.do(&fsm.CancelJob{Job: "j"})
	for id := range c.nodes {
		info := machineInfo(string(id))
		info.Level = fsm.Level
		c.do(&fsm.RegisterNode{Info: info, Incarnation: 1})
	}
}

func TestHeldBackWorkNamesAFixThatLetsItRun(t *testing.T) {
	for _, c := range []struct{ job, ran, cause, fix, ranFixed string }{
		{"retry: {attempts: 1}\nstages:\n- {name: bad, run: a}\n- {name: start, when: always, run: a}\n- {name: report, run: a, FIX}",
			"bad start", "stage report of t was skipped, because the earlier stage bad", "when: always", "bad start report"},
		{"retry: {attempts: 1}\nstages:\n- {name: bad, broadcast: true, success: {at_least: 1}, run: a}\n- {name: clear, broadcast: true, run: a, FIX}",
			"bad bad bad clear clear", "stage clear of t has left out b, because the earlier stage bad", "when: always", "bad bad bad clear clear clear"},
		{"workdir: /srv\nstages:\n- {name: first, run: a, retry: {attempts: 2}}\n- {name: bad, run: a, FIX}",
			"first bad", "stage bad of t was not tried again", "retry: {attempts: 3}", "first bad bad bad"},
	} {
		plain := strings.Replace(c.job, ", FIX", "", 1)
		ran, said := runJobFile(t, plain, 1)
		if ran != c.ran || !strings.HasPrefix(said, c.cause) || !strings.HasSuffix(said, c.fix) {
			t.Errorf("%s\nruns %q, want %q, and says: %s", plain, ran, c.ran, said)
		}
		fixed, saidFixed := runJobFile(t, strings.Replace(c.job, "FIX", c.fix, 1), 1)
		if fixed != c.ranFixed || saidFixed != "" {
			t.Errorf("%s\nruns %q with the fix, want %q, and says: %s", plain, fixed, c.ranFixed, saidFixed)
		}
	}
}

func TestNoFixIsNamedWhereNoDefaultIsTheCause(t *testing.T) {
	const permanent = 64
	for job, code := range map[string]int{
		"stages: [{name: bad, run: a}, {name: next, run: a}]":                1,
		"stages: [{name: bad, run: a, workdir: /srv, retry: {attempts: 1}}]": 1,
		"retry: {attempts: 1}\nstages: [{name: bad, run: a, workdir: /srv}]": 1,
		"stages: [{name: bad, run: a, workdir: /srv, on_stop: fail}]":        1,
		"stages: [{name: bad, run: a, workdir: /srv}]":                       permanent,
		"stages: [{name: bad, run: a}, {name: page, when: failure, run: a}]": 0,
	} {
		if _, said := runJobFile(t, job, code); said != "" {
			t.Errorf("%s\nsays: %s", job, said)
		}
	}
}
