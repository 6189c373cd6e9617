package wire

import "lanjobs/task"

// Every attempt has an assignment and a report, and several nodes decode each of them. Their fields are listed here because
// reflection is slower (BenchmarkLists). TestEveryFieldIsKept fails if a field is missing.

func (c *Codec) assignment(a *task.Assignment) {
	text(c, &a.Job)
	c.int(&a.Stage)
	c.int(&a.Shard)
	c.int(&a.Attempt)
	Unsigned(c, &a.Fence)
	text(c, &a.SpecDigest)
	Signed(c, &a.FirstTTL)
	c.Fields(&a.MustRenew, &a.Checkpoint)
	Signed(c, &a.ScheduledFor)
	Signed(c, &a.Granted)
	text(c, &a.Item)
	c.int(&a.Of)
	c.Fields(&a.Range, &a.Vars)

	// Empty fields at the end are left out, so each field is written if it or a later one is set.
	hasRound := a.Round != "" || a.SmallInputs
	hasTolerance := a.Tolerance != (task.Tolerance{}) || a.NoSlot || hasRound
	withAfter := c.Reading || hasTolerance || a.After != ""
	withGPUs := withAfter || len(a.GPUs) > 0
	withItems := withGPUs || len(a.Items) > 0
	if withItems {
		c.Fields(&a.Items)
	}
	if withGPUs {
		c.Fields(&a.GPUs)
	}
	if withAfter {
		c.Fields(&a.After)
	}
	if c.readsMore() || hasTolerance {
		c.Fields(&a.Tolerance, &a.NoSlot)
	}
	if c.readsMore() || hasRound {
		text(c, &a.Round)
	}
	if c.readsMore() || a.SmallInputs {
		c.Fields(&a.SmallInputs)
	}
}

func (c *Codec) report(r *task.Report) {
	text(c, &r.Job)
	c.int(&r.Stage)
	c.int(&r.Shard)
	Unsigned(c, &r.Fence)
	c.Record(func() { c.outcome(&r.Outcome) })
	c.Fields(&r.Outputs)
	hasNotBegun := r.NotBegun || r.FilesFollow
	hasDeleted := len(r.Deleted) > 0 || hasNotBegun
	hasWarnings := len(r.Warnings) > 0 || hasDeleted
	hasDropped := r.Dropped != task.Dropped{} || hasWarnings
	hasChanged := len(r.Changed) > 0 || hasDropped
	hasKilled := r.Killed != "" || hasChanged
	hasPrinted := r.Printed != nil || hasKilled
	if c.readsMore() || r.Usage != (task.Usage{}) || hasPrinted {
		c.Record(func() { c.usage(&r.Usage) })
	}
	if c.readsMore() || hasPrinted {
		c.Fields(&r.Printed)
	}
	if c.readsMore() || hasKilled {
		text(c, &r.Killed)
	}
	if c.readsMore() || hasChanged {
		c.Fields(&r.Changed)
	}
	if c.readsMore() || hasDropped {
		c.Fields(&r.Dropped)
	}
	if c.readsMore() || hasWarnings {
		c.Fields(&r.Warnings)
	}
	if c.readsMore() || hasDeleted {
		c.Fields(&r.Deleted)
	}
	if c.readsMore() || hasNotBegun {
		c.Fields(&r.NotBegun)
	}
	if c.readsMore() || r.FilesFollow {
		c.Fields(&r.FilesFollow)
	}
}

func (c *Codec) usage(u *task.Usage) {
	Signed(c, &u.Run)
	Signed(c, &u.CPU)
	c.int(&u.PeakMB)
	c.int(&u.Concurrency)
	if c.Reading || u.Fetch != (task.Transfer{}) || u.Save != (task.Transfer{}) {
		c.Fields(&u.Fetch, &u.Save)
	}
}

func (c *Codec) outcome(o *task.Outcome) {
	text(c, &o.End)
	// Windows exit codes are unsigned 32-bit numbers. They are written as signed ones, so that they fit the int of a 32-bit member.
	code := int32(o.ExitCode)
	Signed(c, &code)
	if c.Reading {
		o.ExitCode = int(code)
	}
	c.int(&o.Signal)
	Signed(c, &o.RunMillis)
	Signed(c, &o.Wait)
	text(c, &o.Message)
	text(c, &o.Tail)
	if c.Reading || o.Lacks != (task.Need{}) || o.AfterStop != "" {
		c.Fields(&o.Lacks)
	}
	if c.readsMore() || o.AfterStop != "" {
		text(c, &o.AfterStop)
	}
}

// readsMore reports whether the record that is being read has further fields. One of an earlier version ends sooner.
func (c *Codec) readsMore() bool { return c.Reading && !c.recordEnded() }
