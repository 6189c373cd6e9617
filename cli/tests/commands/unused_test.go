package commands

import (
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"lanjobs/cli/terminal/exit"
	"lanjobs/task"
)

// lastSpec returns the job that was submitted last.
func (b *fakeMachine) lastSpec() *task.Spec { return &b.api.jobs[len(b.api.jobs)-1].spec }

// lastQuery returns the parameters of the last request with this method that had a given one.
func (b *fakeMachine) lastQuery(method, name string) string {
	for _, r := range slices.Backward(b.api.Requests) {
		if q, _ := url.ParseQuery(r.Query); r.Method == method && q.Has(name) {
			return q.Get(name)
		}
	}
	return ""
}

func TestAListFlagThatIsGivenTwiceGetsBothValues(t *testing.T) {
	b := newFakeMachine(t)
	b.expect(exit.Done, "run", "--detach", "--require", "gpu", "--require", "os in (linux,darwin)", "--", "true")
	if got := task.Map(b.lastSpec().Stages[0].Require, func(r task.Requirement) string { return r.Label }); !slices.Equal(got, []string{"gpu", "os"}) {
		t.Errorf("the job requires %q", got)
	}
	b.expect(exit.Done, "ls", "--state", "failed", "-l", "a=1", "--state=partial", "--selector", "b=2")
	b.expect(exit.Done, "events", "--kind", "lease.grant", "--kind", "lease.expire")
	for name, want := range map[string]string{"state": "failed,partial", "label": "a=1,b=2", "kind": "lease.grant,lease.expire"} {
		if got := b.lastQuery("GET", name); got != want {
			t.Errorf("%s is %q, want %q", name, got, want)
		}
	}
}

func TestNumbersOnTheCommandLineAreDecimal(t *testing.T) {
	b := newFakeMachine(t)
	for text, want := range map[string]int{"010": 10, "08": 8, "0x10": 16} {
		if b.expect(exit.Done, "run", "--detach", "--shards", text, "--", "true"); b.lastSpec().Stages[0].Shards != want {
			t.Errorf("--shards %s makes %d shards", text, b.lastSpec().Stages[0].Shards)
		}
	}
}

func TestCancelWithoutGraceDoesNotWait(t *testing.T) {
	b := newFakeMachine(t)
	b.expect(exit.Done, "run", "--detach", "--", "true")
	if b.expect(exit.Done, "cancel", "true", "--grace", "0"); b.lastQuery("DELETE", "grace") != "0.001" {
		t.Errorf("the grace is %q", b.lastQuery("DELETE", "grace"))
	}
}

// Each line has a part that lanjobs does not use, or none if the note is empty.
func TestUnusedPartsOfACommandLineAreNamed(t *testing.T) {
	b := newFakeMachine(t)
	watched(b)
	b.write("a.txt", "a")
	b.api.view.Nodes[0].Labels = []task.KV{{Name: "gpu", Value: "true"}}
	b.expect(exit.Done, "run", "--detach", "--shards", "3", "--", "three")
	for _, c := range []struct{ line, note string }{
		{"run --detach --on a --on b -- true", "--on takes one value"},
		{"run --detach --on a --on a --color never --color auto --set env.A=1 --set env.B=2 -- true --on b", ""},
		{"run --detach --force -- true", "--force has no effect"},
		{"run --detach --force --results x -- true", "--force has no effect with --detach"},
		{"run --detach --files a.txt -- true", ""},
		{"run --detach --files a.txt --results x -- true", ""},
		{"run --detach --files a.txt --results *.txt -- true", "also match the input a.txt"},
		{"show three/main/0,77 --shards", "no task after number 2"},
		{"show three/1-3 --shards", "no task after number 2"},
		{"show three/main/0-2 --shards", ""},
		{"show three/main/1 --dead", "the whole job"},
		{"logs three --tail 0", "--tail has no effect"},
		{"events --who-had three/main/0 --since 1h", "--since has no effect"},
		{"node label mini-1 gup-", `no label "gup"`},
		{"node label mini-1 gpu-", ""},
		{"alerts channel add phone https://ntfy.sh/x --only=", ""},
		{"alerts silence rule=job_faild", `Did you mean "job_failed"?`},
	} {
		b.run(strings.Fields(c.line)...)
		if said := b.err.String(); !strings.Contains(said, c.note) || c.note == "" && strings.Contains(said, "note:") {
			t.Errorf("lanjobs %s says %q, want %q", c.line, said, c.note)
		}
	}
	b.expect(exit.BadUsage, "run", "--detach", "--", "cat", "gr\xfcn.txt")
	b.expect(exit.BadUsage, "ui", "--role", "viewer")
	b.expect(exit.Done, "alerts", "silence", "nass", "--for", "0")
	b.wants("the answer", b.out.String(), "nass was not silenced")
	b.expect(exit.Done, "ls", "--dead", "--queue", "vidoe")
	b.wants("the answer", b.transcript(), "No failed tasks match")
}

func TestAnUnknownSubjectOfAlertsIsNamed(t *testing.T) {
	for subject, unknown := range map[string]bool{"node=mini-1": false, "node=mini": true, "job=true": false, "queue=vidoe": true, "rule=job_failed": false} {
		b := newFakeMachine(t)
		watched(b)
		b.expect(exit.Done, "run", "--detach", "--", "true")
		if b.expect(exit.Done, "alerts", "silence", subject); strings.Contains(b.err.String(), "there is no") != unknown {
			t.Errorf("%s: %s", subject, b.transcript())
		}
	}
}

func TestTouchingAFileDoesNotChangeASchedule(t *testing.T) {
	b := newFakeMachine(t)
	b.write("night.yaml", "name: night\nschedule: {every: 1h}\nfiles: [w.sh]\nrun: sh w.sh\n")
	b.write("w.sh", "echo")
	b.expect(exit.Done, "submit", "night.yaml")
	if err := os.Chtimes(filepath.Join(b.w.Input.Dir, "w.sh"), time.Time{}, time.Unix(1e9, 0)); err != nil {
		t.Fatal(err)
	}
	if b.expect(exit.Done, "submit", "night.yaml"); strings.Contains(b.err.String(), "replaces") {
		t.Error(b.err)
	}
	b.write("w.sh", "exit")
	b.expect(exit.Done, "submit", "night.yaml")
	b.wants("stderr", b.err.String(), "files.w.sh")
}

func TestADryRunInTheEnvironmentChangesNothing(t *testing.T) {
	b := newFakeMachine(t)
	b.env["LANJOBS_DRY_RUN"] = "1"
	for _, line := range []string{"queue set small", "api -X DELETE jobs/x", "stop", "doctor --fix"} {
		if b.expect(exit.BadUsage, strings.Fields(line)...); !strings.Contains(b.err.String(), "LANJOBS_DRY_RUN is set") || len(b.api.Requests) > 0 {
			t.Errorf("%s made %d requests and said: %s", line, len(b.api.Requests), b.err)
		}
	}
	for _, line := range []string{"ls", "queue ls", "node ls", "api status", "version"} {
		b.expect(exit.Done, strings.Fields(line)...)
	}
}
