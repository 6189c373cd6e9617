package commands

import (
	"slices"
	"strings"
	"testing"

	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/report"
	"lanjobs/task"
	"lanjobs/task/text/paste"
)

const arrayScript = "#!/bin/sh\n#SBATCH --array=1,3,10-22:4%2 --time=1:30:00 -c 2 -p gpu\ncd $SLURM_SUBMIT_DIR\necho $SLURM_ARRAY_TASK_ID\n"

func TestTheLineForASlurmScriptRunsItsArray(t *testing.T) {
	if paste.Here() != paste.Unix {
		return // the line has a pipe of sh
	}
	for line, code := range map[string]int{
		"lanjobs run --detach -- sh fit.sh":            exit.Done,
		"lanjobs run --detach --shards 6 -- sh fit.sh": exit.Done,
		"lanjobs run --detach fit.sh":                  exit.BadUsage,
		"lanjobs run --detach fit.sh argument":         exit.BadUsage,
		"lanjobs submit fit.sh":                        exit.BadUsage,
	} {
		b := newAdviceMachine(t)
		b.write("fit.sh", arrayScript)
		if b.types(line) != code {
			t.Fatalf("%s\n%s", line, b.transcript())
		}
		b.wants(line, b.err.String(), "Left out: --partition=gpu")
		b.pasteInto("bash", b.stepOf(report.RunLikeSbatch, line))
		st := b.lastSpec().Stages[0]
		hasIndexes := slices.Equal(st.Items, strings.Fields("1 3 10 14 18 22"))
		hasFolder := slices.Contains(st.Env, task.KV{Name: "SLURM_SUBMIT_DIR", Value: b.w.Input.Dir})
		if !hasIndexes || !hasFolder || st.Parallelism != 2 || strings.Contains(b.err.String(), "Slurm") {
			t.Errorf("after %s: %+v\n%s", line, st, b.transcript())
		}
	}
}

func TestQuietHidesOnlyTheNoteAboutSlurm(t *testing.T) {
	b := newAdviceMachine(t)
	b.write("fit.sh", arrayScript)
	b.write("both.sh", "#SBATCH --time=1\necho ${SLURM_CPUS_PER_TASK:-1}\n")
	b.notesOnlyIf(true, "lanjobs run -q --detach -- sh fit.sh", "Slurm")
	for _, right := range []string{
		"#SBATCH --array=1-4\nfit ${SLURM_ARRAY_TASK_ID:-1}\n",
		"#SBATCH --array=1-4\n[ -z \"$SLURM_ARRAY_TASK_ID\" ] && all=1\nfit $SLURM_ARRAY_TASK_ID\n",
		"#SBATCH --time=1\nfit > log$SLURM_JOB_ID\n",
	} {
		b.write("right.sh", right)
		b.notesOnlyIf(false, "lanjobs run -q --detach -- sh right.sh", "Slurm")
	}
	b.notesOnlyIf(true, "lanjobs run --detach -- sh both.sh", "timeout=1m")
	b.notesOnlyIf(false, "lanjobs run -q --detach -- sh both.sh", "Slurm")
	b.write("both.py", "#SBATCH --array=0-1\nprint(os.getenv('SLURM_ARRAY_TASK_ID') or os.getenv('LANJOBS_SHARD'))\n")
	b.notesOnlyIf(false, "lanjobs run -q --detach --shards 2 -- python3 both.py", "Slurm")
}

func TestAJobFileWithAnSbatchCommentStaysAJobFile(t *testing.T) {
	b := newAdviceMachine(t)
	b.write("job", "#SBATCH --array=1-4\n"+helloFile)
	b.notesOnlyIf(false, "lanjobs submit job", "Slurm")
	b.write("job", "#SBATCH --array=1-4\nname: a\nrnu: b\n")
	b.expect(exit.BadUsage, "submit", "job")
	b.wants("the error", b.err.String(), "rnu")
}

func TestTheFlagTimeLeadsToTheKeyTimeout(t *testing.T) {
	b := newAdviceMachine(t)
	for _, command := range []string{"run", "submit"} {
		b.expect(exit.BadUsage, command, "--time", "1", "job.yaml")
		b.wants(command, b.err.String(), "--set timeout=")
	}
}
