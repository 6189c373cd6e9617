package commands

import (
	"reflect"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/cli/terminal/exit"
	"lanjobs/task"
	"lanjobs/task/folders/listed"
	"lanjobs/task/format/apitype"
)

func TestEachSendsAFingerprintOfEachFile(t *testing.T) {
	b := newFakeMachine(t)
	b.write("a.txt", "a")
	b.write("b.txt", "b")
	st := quick(t, b, "--each", "*.txt", "--", "wc").Stages[0]
	if st.SameFiles == nil || len(st.SameFiles.Paths) != 1 {
		t.Fatalf("the job compares %+v, want the files of its items", st.SameFiles)
	}
	want, _ := listed.Find(&st, b.w.Input.Dir, []string{listed.ItemAlone})
	if got := st.SameFiles.Paths; !reflect.DeepEqual(got, want) {
		t.Errorf("got the fingerprints %+v, want %+v", got, want)
	}
}

func TestEachOnAMachineThatLacksTheFiles(t *testing.T) {
	for on, code := range map[string]int{"--on=nas": exit.Bad, "--require=node!=none": exit.Done} {
		synctest.Test(t, func(t *testing.T) {
			b := newFakeMachine(t)
			b.write("a.txt", "a")
			b.api.view.Nodes[0].Slots = 1
			b.api.view.Nodes = append(b.api.view.Nodes, apitype.NodeView{Name: "nas", Slots: 1})
			b.api.onSubmit = func(j *fakeJob) {
				refusal := task.Event{Kind: task.EventLeaseRelease, Stage: "main", Shards: "0", NodeName: "nas", End: task.EndUnmet, Reason: "path " + b.w.Input.Dir + " does not exist"}
				b.api.change(func() { b.api.emit(j, refusal); b.api.emit(j, refusal) })
				time.Sleep(time.Second)
				b.api.play(-1)(j)
			}
			b.expect(code, "run", on, "--each", "*.txt", "--", "wc")
			if cancelled := b.api.jobs[0].view.State == task.JobCancelled; strings.Count(b.err.String(), "nas does not have the") != 1 || cancelled != (code != exit.Done) {
				t.Errorf("%s: cancelled: %t; stderr %q", on, cancelled, b.err)
			}
			time.Sleep(time.Minute) // the fake job plays to its end
		})
	}
}
