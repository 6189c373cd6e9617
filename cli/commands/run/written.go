package run

import (
	"context"
	"os"
	"path/filepath"
	"time"

	"lanjobs/cli/command"
	"lanjobs/cli/files/transfer"
	"lanjobs/cli/jobwork/await"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/fileop"
)

// This file takes care of what tasks without results have written. A node in this process ends with the command, so lanjobs get could
// not fetch these files from it.

// rescuedDays is how long the copies of written files stay. It is the default retain of a job.
const rescuedDays = 30

// rescueDir returns the folder that has a folder for each job whose files a node in this process could not deliver.
func rescueDir(c *command.Call) string { return c.Reach.DataDir() + "-results" }

// handOverWritten says where the written files of a followed job are, if it has ended.
func (e *Executor) handOverWritten(ctx context.Context, jobs []apitype.JobView) {
	switch {
	case len(jobs) == 0 || !jobs[0].State.Final():
	case e.embedded:
		rescueWritten(ctx, e.call, &jobs[0])
	default:
		await.SayWritten(e.call, &jobs[0])
	}
}

// rescueWritten copies the written files of a job beside the data folder.
func rescueWritten(ctx context.Context, c *command.Call, j *apitype.JobView) {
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
	c.Report.Note("lanjobs: note: %s, kept for %d days in %s", await.WhatWasWritten(j), rescuedDays, folder)
	await.SayNotKept(c, j)
}

// expireRescued deletes the old copies of written files. A nightly command would otherwise fill the disk with its scratch files.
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
