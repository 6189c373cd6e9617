package commands

import (
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"lanjobs/cli/terminal/exit"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/spec/adopt/adopttest"
	"lanjobs/task/spec/given"
	"lanjobs/task/spec/recipe"
)

// updateMachine is a fake machine with one submitted job, whose fake node records the spec of a retry.
type updateMachine struct {
	*fakeMachine
	sent *task.Spec
}

// newUpdateMachine writes files, given as names and contents, and runs the command that submits the job.
func newUpdateMachine(t *testing.T, submit string, files ...string) *updateMachine {
	b := &updateMachine{fakeMachine: newFakeMachine(t)}
	b.api.on(apitype.RetryJob, b.api.findJob, func(j *fakeJob, r *http.Request) apitype.JobView {
		var body apitype.RetryBody
		if err := json.NewDecoder(r.Body).Decode(&body); err != nil || body.Spec != nil && json.Unmarshal(body.Spec, &b.sent) != nil {
			t.Errorf("%v: %s", err, body.Spec)
		}
		return j.view
	})
	b.save(files...)
	b.expect(exit.Done, strings.Fields(submit)...)
	return b
}

func (b *updateMachine) save(files ...string) {
	for pair := range slices.Chunk(files, 2) {
		path := filepath.Join(b.w.Input.Dir, pair[0])
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			b.t.Fatal(err)
		}
		b.write(pair[0], pair[1])
	}
}

func (b *updateMachine) told(part string) {
	b.t.Helper()
	b.wants("stderr", b.err.String(), part)
}

const brokenJob = "name: score\nshards: {items: [a, b]}\nfiles: [w.py]\nrun: python3 w.py\n"

func TestRetrySaysWhatHasChanged(t *testing.T) {
	b := newUpdateMachine(t, "submit job.yaml --set env.A=1 --key k", "job.yaml", brokenJob, "w.py", "wrong")
	if b.expect(exit.Done, "retry", "score"); strings.Contains(b.err.String(), "--update") {
		t.Errorf("nothing has changed, but: %s", b.err)
	}
	b.save("w.py", "right", "job.yaml", strings.Replace(brokenJob, "python3", "python3 -u", 1))
	b.expect(exit.Done, "retry", "score")
	b.told("w.py and the script have changed since the job was submitted")
	b.told("lanjobs retry score --update")
	if b.sent != nil {
		t.Error("a plain retry has sent a spec")
	}
	b.expect(exit.Done, "retry", "score", "--update", "--set", "env.B=2")
	env := []task.KV{{Name: "A", Value: "1"}, {Name: "B", Value: "2"}}
	if st := b.sent.Stages[0]; string(b.sent.Files[0].Data) != "right" || !strings.Contains(st.Run, "-u") || !slices.Equal(st.Env, env) || b.sent.IdempotencyKey != "k" {
		t.Errorf("sent %+v", b.sent)
	}
}

func TestUpdateFindsTheJobFile(t *testing.T) {
	other := "name: other\nrun: x\n---\n"
	for name, c := range map[string]struct {
		files []string
		code  int
		want  string
	}{
		"under another name":  {[]string{"x.yml", brokenJob}, exit.Done, "from x.yml"},
		"among several jobs":  {[]string{"all.yaml", other + brokenJob}, exit.Done, "from all.yaml"},
		"in a subfolder":      {[]string{"jobs/x.yaml", brokenJob, "jobs/w.py", ""}, exit.Done, "x.yaml"},
		"beside other YAML":   {[]string{"x.yaml", brokenJob, "environment.yml", "name: score\n", "bad.yaml", "{"}, exit.Done, "from x.yaml"},
		"twice":               {[]string{"x.yaml", brokenJob, "y.yaml", brokenJob}, exit.BadUsage, "x.yaml, y.yaml"},
		"nowhere":             {nil, exit.BadUsage, "Name the corrected file"},
		"with an error":       {[]string{"x.yaml", brokenJob + "retyr: 1\n"}, exit.BadUsage, "x.yaml:5:1"},
		"that is no YAML now": {[]string{"score.yaml", brokenJob + "env: {\n"}, exit.BadUsage, "score.yaml:"},
		"with other items":    {[]string{"x.yaml", strings.Replace(brokenJob, "a, b", "a, b, c", 1)}, exit.Conflict, `the item "c" is not in the job`},
	} {
		t.Run(name, func(t *testing.T) {
			b := newUpdateMachine(t, "submit job.txt", "job.txt", brokenJob, "w.py", "")
			b.save(c.files...)
			b.expect(c.code, "retry", "score", "--update")
			if b.told(c.want); (b.sent != nil) != (c.code == exit.Done) {
				t.Errorf("sent %+v", b.sent)
			}
		})
	}
}

func TestUpdateOfATypedCommand(t *testing.T) {
	b := newUpdateMachine(t, "run --detach --name score --lines list --files *.py -- python3 w.py", "list", "1\n2\n", "w.py", "wrong")
	b.save("list", "1\ntwo\n")
	b.expect(exit.Conflict, "retry", "score", "--update")
	b.told(`list: item 2 was "2" and is now "two"`)
	b.save("list", "1\n2\n", "w.py", "right", "lib.py", "")
	b.expect(exit.Done, "retry", "score", "--update")
	if b.told("lib.py and w.py have changed"); len(b.sent.Files) != 2 || string(b.sent.Files[1].Data) != "right" || len(b.sent.Stages[0].Items) != 2 {
		t.Errorf("sent %+v", b.sent)
	}
	b.w.Input.Dir = t.TempDir()
	b.expect(exit.BadUsage, "retry", "score", "--update")
	b.told("this folder lacks files")
}

// The list cannot be read again, so the job file that show --file prints is read with the job's items.
func TestUpdateOfACommandWithAPipedList(t *testing.T) {
	b := newUpdateMachine(t, "run --detach --name score --lines list -- wrong", "list", "1\n2\n")
	b.save("job.yaml", "name: score\nshards: {lines: '-'}\ncommand: [right, '${LANJOBS_ITEM}']\n")
	b.expect(exit.Done, "retry", "score", "--update", "job.yaml")
	if st := b.sent.Stages[0]; st.Command[0] != "right" || !slices.Equal(st.Items, []string{"1", "2"}) {
		t.Errorf("sent %+v", st)
	}
}

func TestTheFileOfRedirectedOutputIsNoCorrection(t *testing.T) {
	b := newUpdateMachine(t, "run --detach --name score --files . -- python3 w.py", "w.py", "wrong", "table.txt", "")
	b.api.jobs[0].spec = *b.api.jobs[0].spec.WithReader()
	b.save("w.py", "right", "table.txt", "output")
	b.expect(exit.Done, "retry", "score")
	b.told("lanjobs: w.py has changed")
}

// newFilmMachine returns a fake machine with the video a.mkv, which its node has already.
func newFilmMachine(t *testing.T) *updateMachine {
	b := newUpdateMachine(t, "submit job.yaml", "job.yaml", brokenJob, "w.py", "", "a.mkv", "video")
	b.api.Reply(apitype.FindMissingFiles, func(*http.Request) apitype.MissingView { return apitype.MissingView{} })
	return b
}

// The stages of today's film could not go on with what the plan of that job has made.
func TestFilmOf050IsUpdatedWithItsOwnFile(t *testing.T) {
	b := newFilmMachine(t)
	b.save("old.txt", string(recipe.AllVersions("film")[1]))
	b.expect(exit.Done, "submit", "old.txt", "a.mkv", "crf=30", "--set", "stages.encode.timeout=1h", "--set", "env.A=b")
	b.expect(exit.Done, "retry", "film", "--update", "preset=fast")
	b.told("keeps env.A, stages.encode.timeout")
	value := task.Lookup(task.ParamVars(b.sent.Params))
	crf, _ := value(task.ParamVar("crf"))
	preset, _ := value(task.ParamVar("preset"))
	if encode := b.sent.Stages[1]; encode.Command[0] != "ffmpeg" || encode.Timeout == 0 || crf != "30" || preset != "fast" {
		t.Errorf("%+v", b.sent)
	}
}

func TestFilmWithoutHintsKeepsItsKeyAndIsUpdated(t *testing.T) {
	b := newFilmMachine(t)
	submit := func() *task.Spec {
		b.expect(exit.Done, "submit", "film", "a.mkv", "--set", "timeout=1h")
		return &b.api.jobs[len(b.api.jobs)-1].spec
	}
	stored := submit()
	stored.BuiltIn = true
	recipe.FitForUpdate(stored, &task.Spec{}) // as a cluster of level 6 has stored it
	stored.BuiltIn = false
	b.expect(exit.Done, "retry", "film", "--update", "preset=fast")
	if newest := adopttest.Old(stored).Newest(); newest.Level != 6 {
		t.Errorf("the stored job needs %+v, want level 6", newest)
	}
	if !given.Same(stored, submit()) {
		t.Error("the stored job differs from today's, so its key would be refused")
	}
}

func TestUpdateNamesTheTasksThatKeepSavedState(t *testing.T) {
	b := newUpdateMachine(t, "submit job.yaml", "job.yaml", brokenJob, "w.py", "wrong")
	b.api.Reply(apitype.PreviewRetry, func(*http.Request) apitype.RetryPreview {
		return apitype.RetryPreview{Resuming: 1, FirstResuming: []string{"main/1"}, Shadowed: "saved.py"}
	})
	b.save("w.py", "right")
	for _, all := range []string{"--all", "--dead"} {
		b.expect(exit.Done, "retry", "score", "--update", "--yes", "-q", all)
		b.told("main/1")
		b.told("--from-start")
		b.told("saved.py")
	}
}
