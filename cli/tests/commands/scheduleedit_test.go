package commands

import (
	"strings"
	"testing"

	"lanjobs/cli/terminal/exit"
	"lanjobs/task/format/apitype"
)

const listLine = `--each '*.mov' -- wc`

// withScheduleOn returns a machine whose cluster has the schedule n on the machine "old". Each state adds a machine of that name.
func withScheduleOn(t *testing.T, line string, states ...string) *fakeMachine {
	b := newEditMachine(t, "", line)
	b.api.schedules[0].Machine = "old"
	for _, state := range states {
		b.api.view.Nodes = append(b.api.view.Nodes, apitype.NodeView{Name: "old", State: state, OS: b.api.view.Nodes[0].OS})
	}
	return b
}

func TestAnEditCannotMoveAScheduleFromTheFolderOfAMachineThatHasLeft(t *testing.T) {
	for _, c := range []struct{ line, edit string }{
		{listLine, `--on mini-1`},
		{listLine, `--file moved.sh`},
		{listLine, `--set 'placement.require=[node=mini-1]'`},
		{`--on mini-1 ` + listLine, `--on mini-1`},
		{`job.yaml`, `--on mini-1`},
		{`job.yaml`, `--set 'placement={require: [os=linux, "node in (mini-1, nas)"]}'`},
	} {
		for _, states := range [][]string{{apitype.NodeLeft}, nil} { // the cluster forgets a machine that has left
			b := withScheduleOn(t, c.line, states...)
			b.write("moved.sh", `lanjobs run --name n --schedule 1h --on mini-1 `+listLine)
			before := b.api.specs["n"].Line
			code := b.types(`lanjobs schedule edit n ` + c.edit)
			said := strings.Join(strings.Fields(b.err.String()), " ")
			if code != exit.BadUsage || !strings.Contains(said, "on the machine that has the folder") || b.api.specs["n"].Line != before {
				t.Errorf("%+v with %q: exit code %d, %s", c, states, code, said)
			}
		}
	}
}

func TestOtherEditsOfAScheduleOnAnAbsentMachineWork(t *testing.T) {
	for _, c := range []struct {
		line, edit string
		states     []string
	}{
		{listLine, `--schedule 2h`, []string{apitype.NodeLeft}},
		{`--on mini-1 ` + listLine, `--set timeout=1h`, []string{apitype.NodeLeft}},
		{`-- wc`, `--on mini-1`, []string{apitype.NodeLeft}},
		{listLine, `--on mini-1`, []string{apitype.NodeAsleep}},
		{listLine, `--on mini-1`, []string{apitype.NodeLeft, "ready"}}, // it has joined again
	} {
		b := withScheduleOn(t, c.line, c.states...)
		if code := b.types(`lanjobs schedule edit n ` + c.edit); code != exit.Done {
			t.Errorf("%+v: exit code %d, %s", c, code, b.err)
		}
	}
}

func TestAToleratedFailureBeforeABroadcastGetsANote(t *testing.T) {
	const strict = "name: archive\nschedule: {every: 1d}\nstages:\n- {name: save, broadcast: true, run: a}\n- {name: clear, broadcast: true, run: b}\n"
	b := newEditMachine(t, "", `-- wc`)
	b.write("strict.yaml", strict)
	b.write("tolerant.yaml", strings.Replace(strict, "run: a", "success: {at_least: 1}, run: a", 1))
	for _, c := range []struct {
		line    string
		hasNote bool
	}{
		{"submit -n tolerant.yaml", true},
		{"submit -n -q tolerant.yaml", false},
		{"submit strict.yaml", false},
		{"schedule edit archive --file tolerant.yaml", true},
		{"schedule edit archive --schedule 2h", false},
	} {
		b.expect(exit.Done, strings.Fields(c.line)...)
		if strings.Contains(b.err.String(), "note: stage clear") != c.hasNote {
			t.Errorf("%s says: %s", c.line, b.err)
		}
	}
}
