package commands

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"lanjobs/cli/commands/run/request"
	"lanjobs/cli/commands/run/typed"
	"lanjobs/cli/terminal/exit"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/spec/given"
	"lanjobs/task/spec/origin"
	"lanjobs/transport/apitest"
)

// newLookalike returns a machine whose cluster has the machine nas, with another folder at the path of the current one.
func newLookalike(t *testing.T) *fakeMachine {
	b := newAdviceMachine(t)
	b.write("two", "1\n2\n")
	b.api.view.Level = task.StrictDefaults.Level
	b.api.view.Nodes = append(b.api.view.Nodes, apitype.NodeView{ID: "n2", Name: "nas", State: apitype.NodeReady, OS: "linux", Slots: 4})
	b.api.Reply(apitype.CheckPath, func(r *http.Request) apitype.List[apitype.PathView] {
		isMarker := strings.Contains(apitest.BodyOf(apitype.CheckPath, r).Path, ".lanjobs-")
		return apitype.List[apitype.PathView]{Items: []apitype.PathView{{Node: "n2", Exists: !isMarker}}}
	})
	return b
}

func mayRunOnNAS(spec *task.Spec) bool {
	st := &spec.Stages[0]
	return len(task.Unmatched(st.Require, &task.NodeInfo{Name: "nas", OS: "linux"})) == 0 && !st.WorkdirIsCallers
}

func TestAListStaysInItsFolderAndOneNoteNamesTheWaysOut(t *testing.T) {
	b := newLookalike(t)
	b.succeeds("lanjobs run --detach --lines two -- echo")
	note := b.err.String()
	if mayRunOnNAS(b.lastSpec()) || strings.Count(note, "note:") != 1 {
		t.Fatalf("got %+v, want a job that stays here, and one note:\n%s", b.lastSpec().Stages[0], note)
	}
	for advice, flags := range map[string]string{"--anywhere": "--anywhere", "--workdir .": "--workdir .", "--files GLOB": "--files two"} {
		b.wants("the note", note, advice)
		b.succeeds("lanjobs run --detach --lines two " + flags + " -- echo")
		if !mayRunOnNAS(b.lastSpec()) || strings.Contains(b.err.String(), "gets no tasks") {
			t.Errorf("%s: got %+v, want a job for nas too, without the note:\n%s", flags, b.lastSpec().Stages[0], b.err)
		}
	}
}

func TestNoNoteUnlessOnlyTheFolderKeepsAMachineIdle(t *testing.T) {
	for _, flags := range []string{"", "--lines two -j 1", "--lines two --here", "--lines two --set placement.require=[node!=nas]", "--lines two --require node!=nas"} {
		b := newLookalike(t)
		b.succeeds("lanjobs run --detach " + flags + " -- echo")
		if mayRunOnNAS(b.lastSpec()) || strings.Contains(b.err.String(), "gets no tasks") {
			t.Errorf("%q: got %+v, want a job that stays here, without a note:\n%s", flags, b.lastSpec().Stages[0], b.err)
		}
	}
}

func TestACommandThatNoMachineCanRunInItsFolderIsRefused(t *testing.T) {
	for _, flags := range []string{"--require node=nas", "--set placement.require=[node=nas]", "--gpu 1"} {
		b := newLookalike(t)
		b.api.view.Nodes[1].GPUs = []apitype.GPUView{{GPU: task.GPU{MemoryMB: 8192}}}
		b.isRefused("lanjobs run --detach "+flags+" -- echo", "shares this folder")
		if len(b.api.jobs) > 0 {
			t.Errorf("%s: a job was submitted", flags)
		}
		b.succeeds(b.advised("no file here: "))
		if !mayRunOnNAS(b.lastSpec()) {
			t.Errorf("%s: the advice gives %+v, want a job for nas", flags, b.lastSpec().Stages[0])
		}
	}
}

func TestAScheduledListGoesOnIfNoMachineSharesItsFolder(t *testing.T) {
	b := newLookalike(t)
	b.api.view.Nodes[0].Slots = 0
	b.env[origin.ArgumentsVar] = origin.EncodeArguments([]string{"stored"})
	b.succeeds("lanjobs run --detach --lines two -- echo")
	b.wants("the warning", b.err.String(), "--anywhere")
	if spec := b.lastSpec(); !mayRunOnNAS(spec) || spec.Stages[0].MissingWorkdir != task.WorkdirPrivate {
		t.Errorf("got %+v, want a job that nas runs even without the folder", spec.Stages[0])
	}
}

func TestAKeyFindsItsJobWhicheverMachinesWereAwake(t *testing.T) {
	b := newLookalike(t)
	const line = "lanjobs run --detach --set idempotency_key=k -- echo"
	b.succeeds(line)
	first := *b.lastSpec()
	b.api.view.Nodes[1].State = apitype.NodeAsleep
	b.succeeds(line)
	if second := b.lastSpec(); len(first.Stages[0].Require) == len(second.Stages[0].Require) || !given.Same(&first, second) {
		t.Errorf("got %v and %v, want other requirements and the same job", first.Stages[0].Require, second.Stages[0].Require)
	}
}

func TestAnUpdateKeepsAJobInItsFolder(t *testing.T) {
	b := newUpdateMachine(t, "version", "work.sh", "true\n")
	b.expect(exit.Done, "run", "--detach", "--name", "score", "--", "sh", "work.sh")
	mounts := b.api.jobs[0].spec.Stages[0].WorkdirMounts
	b.expect(exit.Done, "retry", "score", "--update", "--set", "timeout=1h")
	if st := b.sent.Stages[0]; !st.WorkdirIsCallers || len(mounts) == 0 || !slices.Equal(st.WorkdirMounts, mounts) {
		t.Errorf("got %+v, want the caller's folder on %v", st, mounts)
	}
}

func TestASavedJobFileStaysOnTheProvedMachines(t *testing.T) {
	for _, state := range []string{apitype.NodeReady, apitype.NodeAsleep} {
		b := newLookalike(t)
		b.api.view.Nodes[1].State = state
		b.succeeds("lanjobs run --detach --name list --lines two -- echo")
		b.succeeds("lanjobs show list --file")
		text := b.out.String()
		b.write("saved.yaml", text)
		b.succeeds("lanjobs run --detach saved.yaml")
		if mayRunOnNAS(b.lastSpec()) || strings.Count(text, "node in (") != 1 {
			t.Errorf("nas is %s: got this file, want one requirement that excludes nas:\n%s", state, text)
		}
	}
}

func TestARequirementOfTheUserIsNoFolderRule(t *testing.T) {
	for _, c := range []struct {
		state  string
		isRule bool
	}{{apitype.NodeReady, true}, {apitype.NodeAsleep, false}} {
		b := newLookalike(t)
		b.api.view.Nodes[1].State = c.state
		args := []string{"--detach", "--require", "os=linux,node in (" + b.api.view.Nodes[0].Name + ",nas)", "--", "echo"}
		b.expect(exit.Done, append([]string{"run"}, args...)...)
		req, err := request.Parse(args, request.Environment{Dir: b.w.Input.Dir})
		if err != nil {
			t.Fatal(err)
		}
		if got := typed.SharingMachines(req, &b.lastSpec().Stages[0]); (got != nil) != c.isRule {
			t.Errorf("nas is %s: got the sharing machines %q, want some: %t", c.state, got, c.isRule)
		}
	}
}

func TestNamedFilesAreComparedIfACommandMeansTheCallersFolder(t *testing.T) {
	for flags, isCompared := range map[string]bool{"--require os=linux": true, "--require os=linux --workdir .": false, "--on nas": false} {
		b := newLookalike(t)
		b.succeeds("lanjobs run --detach " + flags + " -- cat two")
		if got := b.lastSpec().Stages[0].SameFiles; (got != nil) != isCompared {
			t.Errorf("%s: got the compared files %+v, want some: %t", flags, got, isCompared)
		}
	}
	b := newLookalike(t)
	b.env[origin.ArgumentsVar] = origin.EncodeArguments([]string{"stored"})
	b.succeeds("lanjobs run --detach --require node=nas --lines two -- cat two")
	if got := b.lastSpec().Stages[0].SameFiles; got != nil {
		t.Errorf("a stored list that uses the folder of nas compares %+v, want nothing", got)
	}
}

func TestDoctorNamesAScheduleThatWorksInOtherFolders(t *testing.T) {
	t.Run("list", func(t *testing.T) { doctorNamesOtherFolders(t, "") })
	t.Run("sync", func(t *testing.T) { doctorNamesOtherFolders(t, "--sync") })
}

func doctorNamesOtherFolders(t *testing.T, flags string) {
	b := newLookalike(t)
	self := &b.api.view.Nodes[0]
	b.api.doctors = []*apitype.DoctorView{{Node: self.ID, Name: self.Name}}
	b.env[origin.ArgumentsVar] = origin.EncodeArguments([]string{"stored"}) // a new --sync would be refused
	b.succeeds("lanjobs run --schedule 1h --name list --lines two " + flags + " -- echo")
	delete(b.env, origin.ArgumentsVar)
	b.api.schedules[0].Machine = self.Name
	for _, slots := range []int{4, 0} {
		self.Slots = slots
		b.succeeds("lanjobs doctor")
		if isNamed := strings.Contains(b.out.String(), "the schedule list does not run in"); isNamed != (slots == 0) {
			t.Errorf("with %d slots here, doctor says:\n%s", slots, b.out)
		}
	}
}
