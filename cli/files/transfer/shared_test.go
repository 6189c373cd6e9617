package transfer

import (
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/folders/replaced"
	"lanjobs/task/format/apitype"
)

// admitAll is the gate of a record that takes each result for one that can be made again.
type admitAll struct {
	Gate
	store replaced.Folder
}

func (admitAll) Admit(context.Context, apitype.ResultView) (bool, error) { return false, nil }

func (g admitAll) MoveAside(path string) error {
	_, err := g.store.Keep(path, replaced.User)
	return err
}

// packer runs a job that gets all files of its folder, and writes all.tar.
type packer struct {
	*home
	stage   task.StageSpec
	isGated bool
}

func newPacker(t *testing.T, stage task.StageSpec, isGated bool) *packer {
	p := &packer{home: newHome(t), stage: stage, isGated: isGated}
	p.must(os.Mkdir(filepath.Join(p.into, "scans"), 0o777))
	for _, name := range []string{"pack.sh", "scans/a", "scans/b", "scans/tool.sh"} {
		p.put(name, "first "+name)
		p.must(os.Chtimes(filepath.Join(p.into, name), time.Time{}, time.Unix(1e9, 0)))
	}
	return p
}

func (h *home) must(err error) {
	h.t.Helper()
	if err != nil {
		h.t.Fatal(err)
	}
}

func (p *packer) pack(text string) {
	st := p.stage
	st.Name, st.Results = "main", []string{"*.tar"}
	p.must(fs.WalkDir(os.DirFS(p.into), ".", func(name string, e fs.DirEntry, err error) error {
		isLeftOut := strings.HasPrefix(name, ".") || p.isGated && name == "all.tar"
		if err == nil && !e.IsDir() && !isLeftOut {
			st.Files = append(st.Files, resultOf(name, p.read(name)).File)
		}
		return err
	}))
	r := &Results{Call: p.call, Job: task.JobID("j" + text), Into: p.into, Force: true, History: p.history()}
	r.Sources = WatchSources(p.call, &task.Spec{Dir: p.into, Stages: []task.StageSpec{st}}, p.into)
	if p.isGated && p.read("all.tar") != "" {
		r.Gate = admitAll{store: replaced.Folder{Dir: p.into, Clock: p.call.Clock}}
	}
	p.content = text
	_, err := r.deliver(p.t.Context(), resultOf("all.tar", text), p.into)
	p.must(err)
	r.History.save()
}

func (p *packer) wantKept(why string, want ...string) {
	p.t.Helper()
	if got := p.kept(); !slices.Equal(got, want) {
		p.t.Errorf("%q %q, with a gate: %v: %s: %q are kept, want %q", p.stage.Command, p.stage.Run, p.isGated, why, got, want)
	}
}

func TestResultIsKeptOnceItsSourceIsLostHoweverTheCommandNamesThat(t *testing.T) {
	for i, stage := range []task.StageSpec{
		{Command: []string{"tar", "cf", "all.tar", "scans"}},
		{Command: []string{"sh", "-c", "tar c scans/* > all.tar"}},
		{Command: []string{"pack", "--in=scans/a"}},
		{Command: []string{"sqlite3", "scans/a", ".dump"}},
		{Command: []string{"./pack.sh"}, Items: []string{"may"}},
		{Run: "sh pack.sh"},
	} {
		p := newPacker(t, stage, i%2 == 0)
		p.pack("1")
		p.put("scans/a", "the name is used again")
		p.pack("2")
		p.wantKept("a scan has other content", "1")
	}
}

func TestResultOfSharedFilesIsKeptOnlyIfOneOfThemIsLost(t *testing.T) {
	for _, isGated := range []bool{false, true} {
		p := newPacker(t, task.StageSpec{Command: []string{"sh", "-c", "sh pack.sh > all.tar"}}, isGated)
		p.pack("1")
		p.put("pack.sh", "corrected")
		p.pack("2")
		p.put("scans/c", "new")
		p.pack("3")
		p.wantKept("the script is corrected, and a scan is added")
		p.must(os.Remove(filepath.Join(p.into, "scans/b")))
		p.put("scans/d", "new too")
		p.pack("4")
		p.put("scans/tool.sh", "the command does not run it")
		p.pack("5")
		p.wantKept("a scan is deleted, and another one edited", "3", "4")
		p.own = t.TempDir()

		p.pack("6")
		p.wantKept("the receipts are lost", "3", "4", "5")
	}
}

func TestOnlyAScriptThatRunsIsNoSource(t *testing.T) {
	for script, want := range map[string][]string{
		"tar cf all.tar pack.sh":          {"1"},
		"tar cf all.tar \\\n ./pack.sh":   {"1"},
		"sh -c 'tar cf all.tar pack.sh'":  {"1"},
		"cd . && A=1 ./pack.sh":           nil,
		"timeout 9 bash -e pack.sh scans": nil,
	} {
		p := newPacker(t, task.StageSpec{Run: script}, true)
		p.pack("1")
		p.put("pack.sh", "edited")
		p.pack("2")
		p.wantKept("pack.sh is edited", want...)
	}
}
