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

func TestNewTimesInAnotherZoneGetANote(t *testing.T) {
	t.Setenv("TZ", "Asia/Tokyo")
	b := newEditMachine(t, "", `-- wc`)
	b.write("backup.yaml", "name: backup\nschedule: {cron: '0 3 * * *', timezone: UTC}\nrun: a\n")
	b.expect(exit.Done, "submit", "backup.yaml")
	for _, c := range []struct {
		flags   string
		hasNote bool
	}{
		{`--schedule '0 4 * * *'`, true},
		{`--set timeout=1h`, false},
		{`--schedule '*/5 * * * *'`, false},
		{`--schedule '0 5 * * *' --set schedule.timezone=Asia/Tokyo`, false},
		{`--schedule '0 6 * * *'`, false},
	} {
		code := b.types("lanjobs schedule edit backup " + c.flags)
		said := strings.Join(strings.Fields(b.err.String()), " ")
		if code != exit.Done || strings.Contains(said, "keeps its time zone") != c.hasNote {
			t.Errorf("%s: got exit code %d and %q, want a note: %v", c.flags, code, said, c.hasNote)
		}
		if c.hasNote {
			b.wants("the note", said, "UTC, so 04:00 means 13:00")
			b.wants("the note", said, "lanjobs schedule edit backup --set schedule.timezone=Asia/Tokyo")
		}
	}
}

func TestUnevenStepGetsANoteWhereverItIsTyped(t *testing.T) {
	t.Setenv("TZ", "UTC")
	b := newEditMachine(t, "", `-- wc`)
	b.write("step.yaml", "name: step\nschedule: {cron: '*/45 * * * *'}\nrun: a\n")
	for _, line := range []string{`run --name typed --schedule '*/45 * * * *' -- wc`, `schedule edit n --schedule '*/45 * * * *'`, `submit step.yaml`} {
		code := b.types("lanjobs " + line)
		said := strings.Join(strings.Fields(b.err.String()), " ")
		if code != exit.Done || strings.Count(said, "Write 45m") != 1 {
			t.Errorf("%s: got exit code %d and %q, want one note with 45m", line, code, said)
		}
	}
}
