package runner

import (
	"context"
	"slices"

	"lanjobs/task"
	"lanjobs/task/folders/listed"
	"lanjobs/task/runner/preflight"
	"lanjobs/task/runner/sent"
	"lanjobs/task/runner/users"
)

// setUpWithFiles finds the program, environment and working directory of a task that may have files to put into its workdir. If a file in
// the workdir is in the way, it asks again with the history of that folder. Most starts find none, and finding the history takes a look at
// all stored jobs.
func (pr *preparer) setUpWithFiles(ctx context.Context, rec *record, u *users.User, s *preflight.Request, stage *task.StageSpec) (*preflight.Program, error) {
	if stage.Workdir == "" || len(s.Files) == 0 {
		return pr.setUpComparing(ctx, rec, u, s, stage)
	}
	s.Now = pr.cfg.Clock.Wall().Local()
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
	return found, nil
}

func (pr *preparer) historyOf(w sent.Workdir, s *preflight.Request) *sent.History {
	h := &sent.History{Files: pr.sent.Files(w)}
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
	err := pr.sent.Update(w, func(known map[string]sent.File) {
		for _, f := range s.Files {
			if slices.Contains(written, f.Name) {
				known[f.Name] = sent.File{Written: sent.SumOf(f)}
			}
		}
	})
	if err != nil {
		pr.cfg.Log.Warn("cannot note the files of a job in its workdir; they may be kept as the user's", "workdir", w.Path, "error", err)
	}
}
