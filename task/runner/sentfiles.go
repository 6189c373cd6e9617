package runner

import (
	"context"
	"slices"

	"lanjobs/task"
	"lanjobs/task/folders/listed"
	"lanjobs/task/folders/replaced"
	"lanjobs/task/runner/preflight"
	"lanjobs/task/runner/sent"
	"lanjobs/task/runner/users"
)

// sentFiles is what this node knows about the files that jobs have put into workdirs.
type sentFiles struct {
	memory sent.Memory
	tasks  sent.Tasks
}

// setUpWithFiles finds the program, environment and working directory of a task that may have files to put into its workdir. If a file in
// the workdir is in the way, it asks again with the history of that folder. Most starts find none, and finding the history takes a look at
// all stored jobs.
func (pr *preparer) setUpWithFiles(ctx context.Context, rec *record, u *users.User, s *preflight.Request, stage *task.StageSpec) (*preflight.Program, error) {
	if stage.Workdir == "" || len(s.Files) == 0 {
		return pr.setUpComparing(ctx, rec, u, s, stage)
	}
	s.Now = pr.cfg.Clock.Wall().Local()
	s.Editor = replaced.EditorOf(rec.Info.JobName, stage.Name)
	found, err := pr.setUpComparing(ctx, rec, u, s, stage)
	if err != nil || found.Dir == s.Dir {
		return found, err
	}
	w := sent.Workdir{Path: found.Dir, User: rec.Owner}
	pr.noteWritten(w, s, found.Files.Written)
	if found.Files.NeedsHistory {
		s.History = pr.historyOf(w, s)
		s.Preferred = listed.Preference{} // they have been compared, and some may have been replaced since
		found, err = pr.setUp(ctx, rec, u, s)
		if err != nil {
			return nil, err
		}
		pr.noteWritten(w, s, found.Files.Written)
	}
	pr.sent.tasks.Add(rec.execution(), sent.Task{Workdir: w, User: u, Editor: s.Editor, Files: s.Files})
	return found, nil
}

func (pr *preparer) historyOf(w sent.Workdir, s *preflight.Request) *sent.History {
	h := &sent.History{InUse: pr.sent.tasks.Disturb(w, s.Editor)} // first, because a task is in the memory before it leaves the list
	h.Files = pr.sent.memory.Files(w)
	if pr.cfg.JobsWithWorkdirs != nil {
		h.Sends = sent.SendsTo([]string{s.Stage.Workdir, w.Path}, s.Files, pr.cfg.JobsWithWorkdirs())
	}
	if pr.cfg.Siblings != nil {
		for _, dir := range pr.cfg.Siblings() {
			other := sent.Memory{Dir: sent.DirIn(dir)}
			h.AddWritten(other.Files(w))
		}
	}
	return h
}

func (pr *preparer) noteWritten(w sent.Workdir, s *preflight.Request, written []string) {
	if len(written) == 0 {
		return
	}
	pr.sent.tasks.Disturb(w, s.Editor)
	pr.remember(w, func(known map[string]sent.File) {
		for _, f := range s.Files {
			if slices.Contains(written, f.Name) {
				file := known[f.Name]
				file.Written = sent.SumOf(f)
				known[f.Name] = file
			}
		}
	})
}

func (pr *preparer) remember(w sent.Workdir, change func(map[string]sent.File)) {
	if err := pr.sent.memory.Update(w, change); err != nil {
		pr.cfg.Log.Warn("cannot note the files of a job in its workdir; they may be kept as the user's", "workdir", w.Path, "error", err)
	}
}

// hasSentFiles reports whether noteEdits has work for an attempt.
func (pr *preparer) hasSentFiles(x task.ExecutionID) bool {
	_, has := pr.sent.tasks.Get(x)
	return has
}

// noteEdits notes which of its files in a workdir a task has left with another content. It must come before the task's end is reported,
// because any edit after that is a person's. If it fails, the next task keeps such a file as the user's.
func (pr *preparer) noteEdits(ctx context.Context, a *attempt, began bool) {
	t, has := pr.sent.tasks.Get(a.x)
	defer pr.sent.tasks.Remove(a.x)
	if !has || !began {
		return
	}
	s := &preflight.Request{Files: t.Files, Editor: t.Editor, Ended: &preflight.Ended{Execution: a.x, Workdir: t.Workdir.Path, Disturbed: t.Disturbed}}
	found, err := pr.setUp(ctx, &record{Assignment: a.assignment}, t.User, s) // the attempt's own record has a diskCache
	if err != nil || len(found.Edits) == 0 {
		return
	}
	pr.remember(t.Workdir, func(known map[string]sent.File) {
		for _, f := range t.Files {
			if sum := found.Edits[f.Name]; sum.Valid() {
				known[f.Name] = sent.File{Written: known[f.Name].Written, Left: sum, LeftBy: t.Editor}
			}
		}
	})
}
