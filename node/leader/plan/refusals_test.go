package plan_test

import (
	"strings"
	"testing"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/node/leader/plan/plantest"
	"lanjobs/task"
)

func TestRefusalAnswersOnlyStagesThatSearchInTheSameWay(t *testing.T) {
	program, folder := task.Need{Kind: task.NeedProgram, Name: "flac"}, task.Need{Kind: task.NeedFolder, Name: "${DATA}/in"}
	for _, c := range []struct {
		lacked        task.Need
		first, second string // the variables of the two jobs
		secondUser    string
		isAsked       bool
	}{
		{lacked: program, first: "N=1", second: "N=2"},
		{lacked: program, first: "DATA=/a", second: "DATA=/b"},
		{lacked: folder, first: "PATH=/a", second: "PATH=/b"},
		{lacked: program, first: "PATH=/a", second: "PATH=/a"},
		{lacked: program, second: "PATH=/b", isAsked: true},
		{lacked: program, second: "Path=/b", isAsked: true},
		{lacked: program, first: "V=/a PATH=${V}/bin", second: "V=/b PATH=${V}/bin", isAsked: true},
		{lacked: folder, first: "DATA=/a", second: "DATA=/b", isAsked: true},
		{lacked: folder, first: "DATA=/${LANJOBS_JOB_ID}", second: "DATA=/${LANJOBS_JOB_ID}", isAsked: true},
		{lacked: folder, secondUser: "anna", isAsked: true},
	} {
		stage := func(variables, user string) task.StageSpec {
			st := plantest.Stage("s", 1, 5000)
			st.Paths, st.Programs, st.User = []string{folder.Name}, []string{program.Name}, user
			for v := range strings.FieldsSeq(variables) {
				name, value, _ := strings.Cut(v, "=")
				st.Env = append(st.Env, task.KV{Name: name, Value: value})
			}
			return st
		}
		n := plantest.Node("a")
		n.Level = fsm.Level
		b := newBoard(t, n)
		b.submit("first", stage(c.first, ""), 50)
		b.apply(plan.Place(b.viewOf(task.Load{}))...)
		b.submit("second", stage(c.second, c.secondUser), 50)
		v := b.viewOf(task.Load{})
		v.Now, v.Lacks = b.s.Clock, plan.Lacks{}
		refusal := task.Report{Job: "first", Fence: b.s.Leases.Of("a")[0].Fence, Outcome: task.Outcome{End: task.EndUnmet, Lacks: c.lacked}}
		v.NoteReport(&fsm.Report{Node: "a", Ended: []task.Report{refusal}}, 0)
		if isAsked := granted(plan.Place(v)) == 1; isAsked != c.isAsked {
			t.Errorf("%+v: asked is %v", c, isAsked)
		}
	}
}

func TestRefusalOfACallersFolderBlocksNoJobInTheMachinesOwn(t *testing.T) {
	own := task.StageSpec{Workdir: "/home/me", MissingWorkdir: task.WorkdirElsewhere}
	typedOn := func(machine string) *task.StageSpec {
		st := own
		st.WorkdirIsCallers = true
		st.WorkdirMounts = []task.WorkdirMount{{Machine: machine}}
		return &st
	}
	refused := plan.NeedsKey(typedOn("a"))
	if refused == plan.NeedsKey(&own) || refused == plan.NeedsKey(typedOn("b")) {
		t.Errorf("the refusal %s counts for a job that means another folder", refused)
	}
}
