package chaostest

import "lanjobs/task"

// The stages of Backup, in their order. Each has one shard.
const (
	PreparingStage = "stop"
	CopyingStage   = "copy"
	VerifyingStage = "verify"
	CleanupStage   = "start"
)

// GateOf returns the file for which CopyingStage and the hanging tasks of Tended wait. So they cannot end before they are cancelled.
func GateOf(ledger string, job task.JobID) string { return ledger + "." + string(job) }

// backupProgress has the highest fences of a job of Backup. Unlike the order of lines, fences also hold for a machine that was frozen.
type backupProgress struct {
	worked    task.Fence // has begun a stage other than the cleanup
	prepared  task.Fence
	undoing   task.Fence // has begun the cleanup
	cleanedUp task.Fence
}

// checkBackups checks that the work of a job is always prepared, and that the job never ends without its cleanup.
func (v *Verdict) checkBackups(lines []Line) {
	jobs := map[task.JobID]backupProgress{}
	for _, l := range saying(lines, Starts, Prepares, CleansUp, Ended) {
		if l.Verb == Ended {
			if p := jobs[task.JobID(l.Name)]; p.worked > p.cleanedUp {
				v.violate(CleanupRuns, "job %s has ended without a cleanup after fence %d", l.Name, p.worked)
			}
		}
		if l.Work != Backup {
			continue
		}
		p := jobs[l.Job]
		switch {
		case l.Verb == Prepares:
			p.prepared = max(p.prepared, l.Fence)
		case l.Verb == CleansUp:
			p.cleanedUp = max(p.cleanedUp, l.Fence)
		case l.Stage == CleanupStage:
			p.undoing = max(p.undoing, l.Fence)
		default:
			p.worked = max(p.worked, l.Fence)
			isPrepared := p.prepared > p.undoing
			isLate := l.Fence < p.undoing // checkHolders judges that
			if l.Stage != PreparingStage && !isPrepared && !isLate {
				v.violate(WorkPrepared, "%s: fence %d begins without a preparation after fence %d", l.shard(), l.Fence, p.undoing)
			}
		}
		jobs[l.Job] = p
	}
}
