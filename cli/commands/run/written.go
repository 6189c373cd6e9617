package run

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"lanjobs/cli/command"
	"lanjobs/cli/files/transfer"
	"lanjobs/cli/jobwork/await"
	"lanjobs/cli/terminal/exit"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/fileop"
)

// This file handles written files: what a task without declared results leaves in its private folder. An embedded node exits with the
// command, so lanjobs get could not fetch them later.

// rescuedDays is how long the copies of written files stay. It is the default retain of a job.
const rescuedDays = 30

// rescueDir returns the folder where files that an embedded node could not deliver are saved, in a subfolder for each job.
func rescueDir(c *command.Call) string { return c.Reach.DataDir() + "-results" }

// reportWrittenFiles tells the user where a finished job's written files are. With an embedded node, it first saves them to rescueDir.
func (e *Executor) reportWrittenFiles(ctx context.Context, jobs []apitype.JobView) {
	if len(jobs) == 0 || !jobs[0].State.Final() {
		return
	}
	c, j := e.call, &jobs[0]
	sayWhere := noteWritten
	if e.request.Place.Anywhere {
		sayWhere = warnOfWritten
	}
	if e.embedded {
		rescueWritten(ctx, c, j, sayWhere)
		return
	}
	if where := await.KeptText(j); where != "" {
		sayWhere(c, where)
	}
	await.SayNotKept(c, j)
}

func noteWritten(c *command.Call, where string) { c.Report.Note("lanjobs: note: %s", where) }

// warnOfWritten is for a command with --anywhere, whose user may expect the files in the current folder.
func warnOfWritten(c *command.Call, where string) {
	c.Report.Warn("lanjobs: warning: %s\n%sWith --anywhere, a task works in a private folder. To get its files into this one, add --results GLOB.", where, exit.Indent)
}

// rescueWritten copies a job's written files to rescueDir, and passes sayWhere a sentence on where they are. It first deletes the expired
// copies of other jobs. A failure is only a warning.
func rescueWritten(ctx context.Context, c *command.Call, j *apitype.JobView, sayWhere func(*command.Call, string)) {
	if j.Written == nil || j.Written.Files == 0 {
		await.SayWritten(c, j)
		return
	}
	expireRescued(rescueDir(c), c.Clock.Wall())
	into := filepath.Join(rescueDir(c), string(j.ID))
	folder := filepath.Join(into, string(apitype.WrittenFiles))
	err := os.MkdirAll(folder, 0o700) // the private folder was closed to other users too
	if err == nil {
		err = transfer.RescueWritten(ctx, c, j.ID, into)
	}
	if err != nil {
		c.Report.Warn("lanjobs: warning: %s, and not all could be copied to %s: %v", await.WhatWasWritten(j), folder, err)
		return
	}
	sayWhere(c, fmt.Sprintf("%s, kept for %d days in %s", await.WhatWasWritten(j), rescuedDays, folder))
	await.SayNotKept(c, j)
}

// expireRescued deletes the copies of written files that are older than rescuedDays. A nightly command would otherwise fill the disk with
// its scratch files.
func expireRescued(dir string, now time.Time) {
	jobs, _ := os.ReadDir(dir) // what stays now goes the next time
	for _, job := range jobs {
		folder := filepath.Join(dir, job.Name(), string(apitype.WrittenFiles))
		info, err := os.Lstat(folder)
		if err == nil && info.IsDir() && now.Sub(info.ModTime()) > rescuedDays*24*time.Hour {
			_ = fileop.RemoveAll(folder)
			_ = fileop.Remove(filepath.Dir(folder)) // it stays if it has results too
		}
	}
}
