package plan

import (
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
)

// This file keeps a new job from waiting for what a machine has lacked for another job. The user may have installed the program since, or
// the new job may have another PATH. And lanjobs run ends a job only when each machine has refused that very job.
//
// Such a record still chooses between machines, because asking again can take long, as for a share that hangs.

// recentJobs is how many of the last submitted jobs may ask for themselves. Without a limit, thousands of waiting jobs would each go
// round all machines.
const recentJobs = 64

func isRecent(s *fsm.State, j *fsm.Job) bool { return j.Seq >= s.Jobs.NextSeq()-recentJobs }

// NoteRefusal is like Note, and also records that this stage has had its own answer from the machine.
func (l Lacks) NoteRefusal(j *fsm.Job, stage int, node task.NodeID, o task.Outcome, awake time.Duration) {
	l.Note(node, &j.Spec.Stages[stage], o, awake)
	l[stageLack(j, stage, node, lackRefused)] = Lack{Until: awake + MissingFor}
}

// machinesToAsk returns the machines that a stage tries, whatever they have lacked for other jobs. f has the machines without such a record.
func (p *placer) machinesToAsk(j *fsm.Job, stage int, f *fit) (ask []task.NodeID) {
	spec := &j.Spec.Stages[stage]
	hasChoice := len(f.candidates)+len(f.expected) > 0 && !spec.Broadcast // in a broadcast, no machine can stand in for another
	if len(p.Lacks) == 0 || hasChoice || !isRecent(p.State, j) {
		return nil
	}
	for _, m := range p.members {
		lackedForOthers := p.Lacks.of(spec, m.id) != nil && p.Lacks.inStage(j, stage, m.id, lackRefused) == nil
		if lackedForOthers && m.node.Online { // PlaceIfAwake must not wake a machine only to ask it again
			ask = append(ask, m.id)
		}
	}
	return ask
}
