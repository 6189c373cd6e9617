package selftest

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"lanjobs/cli/client"
	"lanjobs/cli/command"
	"lanjobs/cli/commands/intask"
	"lanjobs/cli/files/transfer"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/spec/jobfile"
	"lanjobs/task/system/async"
	"lanjobs/task/system/fileop"
	"lanjobs/task/text/paste"
	"lanjobs/transport"
)

// jobFile is the job for one machine. A broadcast teaches the cluster no speeds. After a failure the job waits for a retry until it is
// cancelled, so it raises no alert. It asks for little CPU, to fit beside other jobs. The amount is also its limit, so much less would
// keep a slow machine from finishing in time.
const jobFile = `name: doctor-test
description: made by lanjobs doctor --test
priority: 100
retain: 60s
placement: {require: [%q]}
resources: {cpu: 0.1}
retry: {attempts: 2, initial: 5m}
lease: {ttl: 1m}
stop_grace: 5s
stages:
  - {name: work, broadcast: true, command: [lanjobs, task, selftest, "%x"], files: [%s], results: ["result-${LANJOBS_SHARD}.bin"]}
  - {name: wait, broadcast: true, command: [lanjobs, task, selftest, wait]}
`

// inputBytes is too large to travel inside the job, and too small to measure a link that works.
const inputBytes = 2 * task.MaxFilesBytes

// job is the submitted job of one machine.
type job struct {
	call  *command.Call
	id    task.JobID
	input []byte
}

// submit goes on for a moment after Ctrl-C, because only a known job can be deleted with its file.
func submit(interruptible context.Context, c *command.Call, machine string) (*job, error) {
	ctx, cancel := despiteInterrupt(interruptible, c, stepsTimeout)
	defer cancel()
	defer context.AfterFunc(interruptible, func() {
		async.Sleep(ctx, c.Clock, removeTimeout)
		cancel()
	})()
	dir, err := os.MkdirTemp("", "lanjobs-test-")
	if err != nil {
		return nil, err
	}
	defer fileop.RemoveAll(dir)
	input := make([]byte, inputBytes)
	rand.Read(input) // so that no machine has the file already
	if err := os.WriteFile(filepath.Join(dir, intask.SelfTestInput), input, 0o644); err != nil {
		return nil, err
	}
	text := fmt.Appendf(nil, jobFile, "node="+machine, sha256.Sum256(input), intask.SelfTestInput)
	spec, diags := jobfile.Load("-", text, jobfile.Options{Dir: dir, FS: os.DirFS})
	if len(diags) > 0 {
		return nil, errors.New(jobfile.Render("the test job", diags))
	}
	spec.Dir = dir
	if err := transfer.Send(ctx, c, spec); err != nil {
		return nil, err
	}
	body, err := json.Marshal(spec)
	if err != nil {
		return nil, err
	}
	reply, err := c.API.Write(ctx, apitype.SubmitJob.With(apitype.Typed{Type: transport.ContentTypeSpec, Text: body}))
	if err != nil {
		return nil, err
	}
	transfer.ReleaseClaim(ctx, c, spec)
	return &job{call: c, id: reply.ID, input: input}, nil
}

// remove cancels the job and deletes it with its files.
func (j *job) remove(ctx context.Context) {
	c := j.call
	ctx, cancel := despiteInterrupt(ctx, c, removeTimeout)
	defer cancel()
	if err := c.API.CancelUnasked(ctx, j.id, ""); err != nil && !errors.Is(err, task.ErrConflict) {
		c.Report.Note("lanjobs: a test job could not be cancelled (%v). Type: %s", err, paste.Command("lanjobs cancel %s", j.id))
		return
	}
	err := client.Poll(ctx, c.Clock, pollEvery, removeTimeout, errLate, func() (bool, error) {
		v, err := c.API.Read(ctx, apitype.GetJob.At(j.id))
		return v.State.Final() && v.Shards.Active() == 0, err
	})
	if err == nil {
		_, err = c.API.Write(ctx, apitype.DeleteJob.At(j.id))
	}
	if err != nil {
		c.Report.Note("lanjobs: the test job %s is cancelled, and will be deleted in a few minutes.", j.id)
	}
}

// despiteInterrupt returns a context that only a second Ctrl-C or a timeout ends.
func despiteInterrupt(ctx context.Context, c *command.Call, timeout time.Duration) (context.Context, context.CancelFunc) {
	if c.Host.Abort != nil {
		return context.WithTimeout(c.Host.Abort, timeout)
	}
	return context.WithTimeout(context.WithoutCancel(ctx), timeout)
}
