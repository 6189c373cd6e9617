package runner

import (
	"lanjobs/task"
	"lanjobs/task/runner/container"
)

// fileLoss explains how a task has lost originals in its container. It is "" if the task has lost none.
type fileLoss string

// lossOf reports whether a task has moved originals to a folder of this machine that its container lacked.
func (c *containers) lossOf(fate container.Fate) fileLoss {
	if fate.Overwritten == nil {
		return ""
	}
	r := c.runner
	for _, target := range fate.Overwritten.Targets {
		if r.preparer.probes.MayBeFolder(r.ctx, r.clock, target) {
			return fileLoss(task.OneLine(fate.Overwritten.Message(target)))
		}
	}
	return ""
}

// judge fails an attempt permanently after a loss, however it has ended. Another attempt would find no files, and succeed.
func (l fileLoss) judge(o task.Outcome) task.Outcome {
	if l == "" {
		return o
	}
	return task.Outcome{End: task.EndExited, ExitCode: task.DataError, Message: string(l), Tail: o.Tail, RunMillis: o.RunMillis}
}
