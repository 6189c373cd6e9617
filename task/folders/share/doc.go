// Package share knows how shared folders differ from the disks of a machine: they may not be mounted, they show new files late, and they
// may spell a name differently than the machine that listed it.
//
// It knows no jobs. Its functions block while a share does not answer, so callers that must go on run them with a time limit.
//
// An empty folder counts as not mounted unless it is on a network share, where it proves the opposite.
//
// # Shares of typed commands
//
// A mount point stays behind as an ordinary folder when its share goes away. So lanjobs run asks each machine that has its folder for
// the RemovableMount, and stores the answers in task.StageSpec.WorkdirMounts. Before each start, the machine checks IsUnmounted. It also checks
// PlannedMounted, which needs no answer and so covers the workdir of a job file too.
//
// # Shares in job files
//
// The ledger and the plan know nothing of shares. task/spec/jobfile/shares.go says all in words that they have:
//
//   - A machine variable that a stage uses becomes a requirement.
//   - A workdir with a machine variable becomes an entry of placement.paths. One that only uses ${HOME} or the job's own env is not
//     checked: it is no more a share than one without a variable.
//   - A shards.files that cannot be listed at submit becomes a first stage and shards.from.
//
// Names that are listed on a share get one spelling of é before they reach the ledger. Items and lines stay as written, because they need
// not be file names, and a program may need their exact bytes.
package share
