package request

import "lanjobs/cli/command"

// foreignFlagHints maps a flag of another tool to the advice on how to write it here.
var foreignFlagHints = map[string]string{
	"retries":  "Write: --set retry.attempts=3",
	"retry":    "Write: --set retry.attempts=3",
	"attempts": "Write: --set retry.attempts=3",
	"cron":     "Write: --schedule '0 3 * * *'",
	"every":    "Write: --schedule 5m",
	"halt":     "To stop at the first failure, write: --set success.fail_fast=true",
	"cpu":      "Write: --set resources.cpu=4",
	"cpus":     "Write: --set resources.cpu=4",
	"mem":      "Write: --set resources.memory=4Gi",
	"memory":   "Write: --set resources.memory=4Gi",
	"memfree":  "Write: --set resources.memory=4Gi",
	"disk":     "Write: --set resources.disk=20Gi",
	"env":      "Write: --set env.NAME=VALUE",
	"label":    "Write: --set labels.NAME=VALUE",
	"queue":    "Write: --set queue=NAME",
	"priority": "Write: --set priority=80",
	"deadline": "Write: --set deadline=2h",
	"notify":   "Write: --set notify=CHANNEL",
	"user":     "Write: --set user=NAME",
	"ttl":      "Write: --set lease.ttl=5m",

	// GNU parallel and xargs
	"a":             listFile,
	"arg-file":      listFile,
	"N":             severalItems,
	"L":             severalItems,
	"X":             severalItems,
	"m":             severalItems,
	"max-args":      severalItems,
	"max-lines":     severalItems,
	"xargs":         severalItems,
	"I":             "The item is always {}. For the lines of standard input, write: --lines - -- COMMAND {}",
	"P":             atOnce,
	"max-procs":     atOnce,
	"tag":           tagged,
	"tagstring":     tagged,
	"line-buffer":   linesAtOnce,
	"lb":            linesAtOnce,
	"ungroup":       linesAtOnce,
	"u":             linesAtOnce,
	"group":         "To print each task's output whole, write: -k",
	"bar":           progress,
	"eta":           progress,
	"progress":      progress,
	"joblog":        "For one JSON line for each item, write: -o json",
	"resume":        resume,
	"resume-failed": resume,
	"retry-failed":  resume,
	"S":             machines,
	"sshlogin":      machines,
	"sshloginfile":  machines,
	"nonall":        "Write: --all",
	"onall":         "Write: --all",
	"basefile":      "Write: --files GLOB",
	"transfer":      transfer,
	"transferfile":  transfer,
	"return":        transfer,
	"trc":           transfer,
	"wd":            "Write: --workdir DIR",
	"pipepart":      "To split standard input, write: --pipe",

	// docker, kubectl, ssh and srun
	"it":          command.NoTerminal,
	"ti":          command.NoTerminal,
	"t":           command.NoTerminal,
	"tt":          command.NoTerminal,
	"tty":         command.NoTerminal,
	"pty":         command.NoTerminal,
	"interactive": command.NoTerminal,
	"i":           "To pass on standard input, write --stdin; the item of a list is always {}. " + command.NoTerminal,

	// sbatch
	"time":          command.TimeLimit,
	"array":         "With one index on each line of a file, write: --lines FILE -- env 'SLURM_ARRAY_TASK_ID={}' COMMAND",
	"cpus-per-task": "Write: --set resources.cpu=4",
	"gres":          "For one GPU, write: --gpu 1",

	// Other commands of lanjobs
	"watch":  watch,
	"w":      watch,
	"wait":   waits,
	"follow": waits,
	"f":      waits,
}

// The advice that several flags share.
var (
	listFile     = "For each line of a file, write: --lines FILE"
	severalItems = "To give a command 10 items at once, write: --size 10 -- COMMAND {+}"
	atOnce       = "To run at most 4 tasks at once, write: -j 4"
	tagged       = "Without -k, each line begins with the name of its task. For each item together with its output, write: -o json"
	linesAtOnce  = "Without -k, lines appear at once"
	progress     = "At a terminal, run shows its progress by itself"
	resume       = "To run only the items that are new, have changed or have failed, write: --sync --files GLOB"
	machines     = "To use all machines of the cluster, write --anywhere or --files GLOB. To choose one, write: --on NODE"
	transfer     = "To send each file and fetch its result, write: --each 'in/*.wav' --results '{.}.flac'"
	watch        = "To work on new and changed files as they appear, write: --each 'in/*.wav' --results '{.}.flac' --sync --schedule 5m"
	waits        = "Without --detach, run waits for the job and prints its output"
)
