package alerts

import (
	"lanjobs/fsm"
	"lanjobs/node/leader/why"
)

// workLost finds the jobs with a shard that keeps losing its work to drains. It looks at all running shards, and at the first of those that
// wait.
func workLost(l *scan) {
	found := map[*fsm.Job]bool{}
	look := func(j *fsm.Job, stage, k int) {
		if found[j] || j.Stops(stage) {
			return
		}
		if text, fix := why.LostWork(j, stage, j.Shard(stage, k)); text != "" {
			found[j] = true
			l.add(problem{subject: aboutJob(j), job: j.ID, describe: func() (string, string) {
				return "task " + why.ShardName(j, stage, k) + " of job " + j.Spec.Name + " " + text, fix
			}})
		}
	}
	for _, j := range l.live[:min(len(l.live), maxWaiting)] {
		for i := range j.Stages {
			for k := range min(j.Stages[i].Len(), sample) {
				look(j, i, k)
			}
		}
	}
	for _, n := range l.members {
		for _, ls := range l.State.Leases.Of(n.Info.ID) {
			look(l.State.Jobs.BySeq(ls.Seq), ls.Ref.Stage, ls.Ref.Shard)
		}
	}
}
