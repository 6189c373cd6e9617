package runner

import (
	"path/filepath"

	"lanjobs/task"
	"lanjobs/task/format/warning"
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
			return fileLoss(task.OneLine(fate.Overwritten.Message(target, nil)))
		}
	}
	for _, link := range c.linksAmong(fate.Overwritten.Mounts) {
		for _, target := range fate.Overwritten.Targets {
			relative, _ := filepath.Rel(link.Path, target) // both are absolute
			meant := filepath.Join(link.Resolved, relative)
			if r.preparer.probes.MayBeFolder(r.ctx, r.clock, meant) {
				return fileLoss(task.OneLine(fate.Overwritten.Message(meant, &link)))
			}
		}
	}
	return ""
}

// linksAmong returns the folders whose path leads through a symlink. A container has them as plain folders, with other parents.
func (c *containers) linksAmong(folders []string) (links []container.Link) {
	r := c.runner
	for _, folder := range folders {
		resolved, err := r.preparer.probes.Ask(r.ctx, r.clock, "resolve "+folder, func() ([]byte, error) {
			path, err := filepath.EvalSymlinks(folder)
			return []byte(path), err
		})
		if err == nil && string(resolved) != folder {
			links = append(links, container.Link{Path: folder, Resolved: string(resolved)})
		}
	}
	return links
}

// warnings returns the warning about a loss. Unlike the reason of a failure, it is also printed with -q.
func (l fileLoss) warnings() []task.Warning {
	if l == "" {
		return nil
	}
	return []task.Warning{{Kind: warning.Overwritten, Name: string(l)}}
}

// doubts returns the note about files that may be lost. The job keeps only the first of a stage, so the node's log gets each.
func (c *containers) doubts(a *attempt, fate container.Fate) []task.Warning {
	if fate.MayBeLost == "" {
		return nil
	}
	c.runner.log.Info("files may be lost with a container", "job", a.assignment.Job, "shard", a.assignment.Shard, "detail", fate.MayBeLost)
	return []task.Warning{{Kind: warning.MayBeLost, Name: fate.MayBeLost}}
}

// judge fails an attempt permanently after a loss, however it has ended. Another attempt would find no files, and succeed.
func (l fileLoss) judge(o task.Outcome) task.Outcome {
	if l == "" {
		return o
	}
	return task.Outcome{End: task.EndExited, ExitCode: task.DataError, Message: string(l), Tail: o.Tail, RunMillis: o.RunMillis}
}
