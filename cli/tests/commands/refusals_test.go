package commands

import (
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/cli/terminal/exit"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

func TestRunSaysOnceWhatAMachineLacks(t *testing.T) {
	ended := func(node string, end task.End, lacks task.Need) task.Event {
		return task.Event{Kind: task.EventLeaseRelease, Stage: "main", Shards: "0", NodeName: node, End: end, Lacks: lacks}
	}
	video, _ := filepath.Abs("/films/a.mov") // with a drive on Windows
	changeTo := "Only files with relative paths are sent: change to " + task.ShowFile(filepath.Dir(video))
	file, program := task.Need{Kind: task.NeedFile, Name: video}, task.Need{Kind: task.NeedProgram, Name: "enc"}
	nasLacks, pcLacks := ended("nas", task.EndUnmet, file), ended("pc", task.EndUnmet, file)
	for name, c := range map[string]struct {
		events []task.Event
		code   int
		once   string
	}{
		"one machine is left": {[]task.Event{nasLacks, nasLacks}, exit.Done, "nas does not have"},
		"none is left":        {[]task.Event{nasLacks, pcLacks}, exit.Bad, "pc does not have the same " + task.ShowFile(video) + " as this machine, and no other machine can run the job.\n" + exit.Indent + changeTo},
		"one works again":     {[]task.Event{nasLacks, ended("nas", task.EndExited, task.Need{}), pcLacks}, exit.Done, "pc does not have"},
		"only exit codes":     {[]task.Event{ended("nas", task.EndStartFailed, program), ended("pc", task.EndStartFailed, program)}, exit.Done, "nas does not have the program enc"},
	} {
		synctest.Test(t, func(t *testing.T) {
			b := newFakeMachine(t)
			b.api.view.Nodes[0].Slots = 0
			b.api.view.Nodes = append(b.api.view.Nodes, apitype.NodeView{Name: "nas", Slots: 1}, apitype.NodeView{Name: "pc", Slots: 1})
			b.api.onSubmit = func(j *fakeJob) {
				for _, e := range c.events {
					b.api.change(func() { b.api.emit(j, e) })
				}
				time.Sleep(time.Second)
				b.api.play(-1)(j)
			}
			b.expect(c.code, "run", "--workdir", ".", "--", "enc")
			if strings.Count(b.err.String(), c.once) != 1 {
				t.Errorf("%s: stderr %q", name, b.err)
			}
			time.Sleep(time.Minute) // the fake job plays to its end
		})
	}
}

func TestRunSaysThatAFolderIsClosedToTheNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newScheduleMachine(t)
		b.write("fit.sh", "date")
		b.api.view.Nodes = append(b.api.view.Nodes, apitype.NodeView{Name: "nas", State: "ready", Slots: 1})
		b.api.onSubmit = func(j *fakeJob) {
			folder := task.Need{Kind: task.NeedFolder, Name: j.spec.Stages[0].Workdir}
			refusal := task.Event{Kind: task.EventLeaseRelease, Stage: "main", Shards: "0", NodeName: "mini-1", End: task.EndUnmet,
				Lacks: folder, Reason: folder.String() + ": permission denied"}
			b.api.change(func() { b.api.emit(j, refusal) })
			refusal.NodeName = "nas"
			b.api.change(func() { b.api.emit(j, refusal) })
		}
		b.expect(exit.Bad, "run", "--timeout", "1m", "--", "sh", "fit.sh")
		b.wants("stderr", b.err.String(), "(permission denied)")
	})
}
