package slurm

import (
	"cmp"
	"path"
	"strconv"

	"lanjobs/task"
)

const cpusVar = "SLURM_CPUS_PER_TASK"

// jobIDs are numbers in Slurm, but not in lanjobs. In arithmetic, sh would silently take their values for 0.
var jobIDs = []string{"SLURM_JOB_ID", "SLURM_JOBID", "SLURM_ARRAY_JOB_ID"}

// fileName returns what Slurm calls a job without --job-name.
func (s *Script) fileName() string { return path.Base(cmp.Or(s.Name, "sh")) }

// values returns what stands for Slurm's variables in a task of lanjobs, as values of the key env. tasks is empty without an array.
func (s *Script) values(line Line, tasks array) map[string]string {
	of := func(name, otherwise string) string {
		value, _ := s.header.value(name)
		return task.EscapeVars(cmp.Or(value, otherwise))
	}
	const job, node = "${LANJOBS_JOB_ID}", "${LANJOBS_NODE}"
	const ownJob = job + "-${LANJOBS_SHARD}" // in Slurm, each task of an array has an id of its own
	cpus := of("cpus-per-task", "1")
	values := map[string]string{
		"SLURM_JOB_ID": ownJob, "SLURM_JOBID": ownJob, "SLURM_ARRAY_JOB_ID": job,
		"SLURM_JOB_NAME": of("job-name", s.fileName()), "SLURM_SUBMIT_DIR": task.EscapeVars(cmp.Or(line.Dir, ".")),
		"SLURM_JOB_PARTITION": of("partition", "default"), "SLURM_JOB_ACCOUNT": of("account", "default"),
		"SLURM_JOB_NODELIST": node, "SLURM_NODELIST": node,
		cpusVar: cpus, "SLURM_CPUS_ON_NODE": cpus, "SLURM_JOB_CPUS_PER_NODE": cpus,
		"SLURM_JOB_NUM_NODES": "1", "SLURM_NNODES": "1", "SLURM_NTASKS": "1", "SLURM_NPROCS": "1",
		"SLURM_PROCID": "0", "SLURM_LOCALID": "0", "SLURM_NODEID": "0",
	}
	if s.followsCd { // sbatch would have been called in the other folder
		delete(values, "SLURM_SUBMIT_DIR")
	}
	if mebibytes := parseMebibytes(of("mem", "")); mebibytes > 0 {
		values["SLURM_MEM_PER_NODE"] = strconv.FormatInt(mebibytes, 10)
	}
	if n := len(tasks.indexes); n > 0 {
		values["SLURM_ARRAY_TASK_COUNT"] = strconv.Itoa(n)
		values["SLURM_ARRAY_TASK_MIN"] = strconv.Itoa(tasks.indexes[0])
		values["SLURM_ARRAY_TASK_MAX"] = strconv.Itoa(tasks.indexes[n-1])
		values["SLURM_ARRAY_TASK_STEP"] = "1"
		if n > 1 && evenlySpaced(tasks.indexes) == n {
			values["SLURM_ARRAY_TASK_STEP"] = strconv.Itoa(tasks.indexes[1] - tasks.indexes[0])
		}
	}
	return values
}
