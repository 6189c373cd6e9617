package commands

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"lanjobs/cli/terminal/exit"
	"lanjobs/task/spec/origin"
)

const people = "name,town\nanna,berlin\n"

func TestALineThatNamesNoHeadingMustSayWhatTheFirstRowIs(t *testing.T) {
	b := newFakeMachine(t)
	b.write("t.csv", people)
	for _, line := range []string{"-- echo {1} {2}", "-- echo {}", "-- echo", "--sync --here -- echo {1}", "--schedule 1h -- echo {1}", "--header=false -- echo"} {
		b.expect(exit.BadUsage, strings.Fields("run --csv t.csv "+line)...)
		for _, want := range []string{"line 1 (name, town)", "add --header", "add --no-header"} {
			b.wants("stderr", b.err.String(), want)
		}
	}
	b.expect(exit.BadUsage, "run", "--csv", "t.csv", "--header", "--no-header", "--", "echo")
	b.expect(exit.BadUsage, "run", "--lines", "t.csv", "--header", "--", "echo")
	if len(b.api.jobs) > 0 {
		t.Errorf("got %d jobs, want none", len(b.api.jobs))
	}
	for line, rows := range map[string]int{
		"--header -- echo {1}":                 1,
		"--set shards.header=true -- echo {1}": 1,
		"-- echo {1} {town}":                   1,
		"-- sh -c $LANJOBS_ITEM_TOWN":          1,
		"--no-header -- echo {1}":              2,
	} {
		if got := quick(t, b, strings.Fields("--csv t.csv "+line)...).Stages[0].Items; len(got) != rows {
			t.Errorf("%s: got the rows %q, want %d", line, got, rows)
		}
	}
}

func TestAStoredLineRunsAsWithHeader(t *testing.T) {
	b := newFakeMachine(t)
	b.write("t.csv", people)
	typed := quick(t, b, "--csv", "t.csv", "--header", "--", "echo", "{1}")
	line := []string{"--csv", "t.csv", "--", "echo", "{1}"}
	b.env[origin.ArgumentsVar] = origin.EncodeArguments(line)
	if stored := quick(t, b, line...); !reflect.DeepEqual(stored, typed) {
		t.Errorf("got the job\n%+v, want\n%+v", stored, typed)
	}
}

func TestAScheduleDoesNotStoreHeaderAndItsEditDoesNotAsk(t *testing.T) {
	b := newEditMachine(t, "", `-- wc`)
	b.write("t.csv", people)
	for _, line := range []string{
		`run --name rows --schedule 1h --csv t.csv --header -- echo {1}`,
		`schedule edit rows --schedule 2h`,
		`schedule edit rows --set timeout=1h`,
	} {
		if code := b.types("lanjobs " + line); code != exit.Done {
			t.Fatalf("%s: got exit code %d and %q, want 0", line, code, b.err)
		}
		spec := b.api.specs["rows"]
		if stored := fmt.Sprint(spec.Line, spec.Stages[0].Env); strings.Contains(stored, "header") {
			t.Errorf("%s: the schedule has %s", line, stored)
		}
	}
}

func TestAJobFileThatNamesNoHeadingMustSayWhatTheFirstRowIs(t *testing.T) {
	b := newEditMachine(t, "", `-- wc`)
	b.write("t.csv", people)
	const undecided = "name: rows\nshards: {csv: t.csv}\nrun: ./fit\n"
	b.write("job.yaml", undecided)
	for _, line := range []string{"submit -q job.yaml", "run job.yaml", "run --schedule 1h job.yaml"} {
		b.expect(exit.BadUsage, strings.Fields(line)...)
		b.wants("stderr", b.err.String(), "add header: true")
	}

	b.write("job.yaml", strings.Replace(undecided, "t.csv", "t.csv, header: true", 1))
	b.expect(exit.Done, "run", "--name", "rows", "--schedule", "1h", "job.yaml")
	b.write("job.yaml", undecided) // as a schedule of an earlier release has it
	if code := b.types("lanjobs schedule edit rows --set timeout=1h"); code != exit.Done {
		t.Errorf("schedule edit: got exit code %d and %q, want 0", code, b.err)
	}
	b.env[origin.ArgumentsVar] = origin.EncodeArguments([]string{"job.yaml"})
	b.expect(exit.Done, "run", "--detach", "job.yaml")
}

func TestTheJobFileOfATypedTableCanBeSubmitted(t *testing.T) {
	b := newFakeMachine(t)
	b.write("t.csv", people)
	b.write("job.yaml", quick(t, b, "--csv", "t.csv", "--header", "--", "sh", "-c", "./fit {}").Source)
	b.expect(exit.Done, "submit", "job.yaml")
}
