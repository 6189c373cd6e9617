package await

import (
	"context"
	"time"

	"lanjobs/cli/client"
	"lanjobs/cli/command"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// seenTimeout is how long lanjobs run waits to mark a failure as seen.
const seenTimeout = 2 * time.Second

// MarkSeen tells the cluster that the user has watched a job fail, so that it raises no alert. If that does not work, as in a cluster
// that is not upgraded yet, the alert is raised.
func MarkSeen(ctx context.Context, c *command.Call, j *apitype.JobView) {
	failed := j.State == task.JobFailed || j.State == task.JobExpired
	if failed && Attended(c.Screen) {
		MarkSeenByCaller(ctx, c, j.ID)
	}
}

// MarkSeenByCaller tells the cluster to raise no alert for a failed job, because the caller of this command deals with it, even if that is
// a program.
func MarkSeenByCaller(ctx context.Context, c *command.Call, id task.JobID) {
	_, _ = c.API.Try(ctx, apitype.MarkSeen.At(id), client.Limit(seenTimeout))
}

// Attended reports whether the message about a failure reaches a person: standard error is a terminal, and the command is in its foreground.
// Under cron, in a log or behind &, only the alert tells anybody.
func Attended(s *screen.Screen) bool {
	inBackground := s.Background != nil && s.Background()
	return s.ErrTTY && !inBackground
}
