package api

import (
	"context"
	"slices"
	"time"

	"lanjobs/node/api/view"
	"lanjobs/task"
	"lanjobs/transport"
)

// statusLocateWait is how long the status waits for machines to say which files they have.
const statusLocateWait = 500 * time.Millisecond

// lostFileNotices returns a notice for each schedule with files that no machine has, as after a restore. It returns none unless all
// machines that are online have answered.
func (a *API) lostFileNotices(ctx context.Context, schedules []view.ScheduleFiles, online int) (notices []string) {
	var files []task.File
	for _, s := range schedules {
		files = append(files, s.Files...)
	}
	if len(files) == 0 {
		return nil
	}
	ctx, cancel := transport.WithTimeout(ctx, a.cfg.Clock, statusLocateWait)
	defer cancel()
	holders, answers := a.cfg.Files.Locate(ctx, transport.HaveRequest{Sums: task.Sums(files)})
	if answers < online {
		return nil
	}
	for _, s := range schedules {
		s.Files = slices.DeleteFunc(s.Files, func(f task.File) bool { return len(holders[f.Sum]) > 0 })
		if len(s.Files) > 0 {
			notices = append(notices, s.Notice())
		}
	}
	return notices
}
