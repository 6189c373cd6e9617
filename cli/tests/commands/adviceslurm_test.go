package commands

import (
	"testing"

	"lanjobs/cli/terminal/exit"
	"lanjobs/task/format/apitype"
)

const arrayScript = "#!/bin/sh\n#SBATCH --array=1-4\necho ${SLURM_ARRAY_TASK_ID:-1}\n"

func TestSlurmArrayWithoutAnIndexIsRefused(t *testing.T) {
	for _, line := range []string{
		"lanjobs run -q --detach -- sh fit.sh",
		"lanjobs run -q --detach --shards 4 -- sh fit.sh",
		"lanjobs run -q --sync --each fit.sh --results out -- sh fit.sh",
		"lanjobs run -q --schedule 1h -- sh fit.sh",
		"lanjobs run -q --schedule 1h --each fit.sh -- sh fit.sh",
		"lanjobs run -q --detach job.yaml",
		"lanjobs submit -q job.yaml",
		"lanjobs submit -q fit.sh",
	} {
		b := newScheduleMachine(t)
		b.write("fit.sh", arrayScript)
		b.write("job.yaml", "name: fit\nfiles: [fit.sh]\nrun: sh fit.sh\n")
		if code := b.types(line); code != exit.BadUsage || len(b.api.specs) > 0 {
			t.Errorf("%s: exit %d with %d jobs, want a refusal\n%s", line, code, len(b.api.specs), b.transcript())
		}
		b.wants(line, b.err.String(), "lanjobs help other-tools")
	}
}

func TestUpdateToASlurmArrayWithoutAnIndexIsRefused(t *testing.T) {
	b := runningMachine(t, "submit job.yaml", apitype.RetryPreview{})
	b.save("fit.sh", arrayScript)
	b.save("job.yaml", "name: score\nfiles: [fit.sh]\nrun: sh fit.sh\n")
	b.expect(exit.BadUsage, "retry", "score", "--update")
	b.told("lanjobs help other-tools")
}

func TestSlurmArrayWithAnIndexRuns(t *testing.T) {
	b := newAdviceMachine(t)
	b.write("fit.sh", arrayScript)
	b.write("own.sh", "#SBATCH --array=1-4\necho ${SLURM_ARRAY_TASK_ID:-$1}\n")
	b.write("shard.sh", "#SBATCH --array=0-3\necho ${SLURM_ARRAY_TASK_ID:-$LANJOBS_SHARD}\n")
	b.write("indexes", "1\n2\n")
	for _, line := range []string{
		"lanjobs run --detach --lines indexes -- env SLURM_ARRAY_TASK_ID={} sh fit.sh",
		"lanjobs run --detach --set env.SLURM_ARRAY_TASK_ID=3 -- sh fit.sh",
		"lanjobs run --detach --lines indexes -- sh own.sh",
		"lanjobs run --detach --shards 1 -- sh shard.sh",
		"lanjobs run --detach -- cat fit.sh",
	} {
		b.notesOnlyIf(false, line, "SBATCH")
	}
}

func TestOtherSbatchLinesGetANote(t *testing.T) {
	b := newAdviceMachine(t)
	b.write("fit.sh", "#SBATCH --time=1\ndate\n")
	b.write("job.yaml", "name: fit\nfiles: [fit.sh]\nrun: sh fit.sh\n")
	b.notesOnlyIf(true, "lanjobs run --detach -- sh fit.sh", "SBATCH")
	b.notesOnlyIf(true, "lanjobs submit job.yaml", "SBATCH")
	b.notesOnlyIf(false, "lanjobs run -q --detach -- sh fit.sh", "SBATCH")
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
