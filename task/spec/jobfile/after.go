package jobfile

import (
	"lanjobs/task"
	"lanjobs/task/policy/schedule"
)

// after completes a schedule that runs after another job. Its runs overlap by default, because every other rule leaves some successes
// without a run.
func (b *builder) after(s *task.Schedule) *task.Schedule {
	if s.After == "" {
		return s
	}
	if b.places["schedule.overlap"] == nil {
		s.Overlap = task.OverlapAllow
	}
	if s.Cron != "" || s.Every != 0 || s.At != "" {
		return s // the check of the schedule refuses this, and the other keys may be meant for the time
	}
	// In a spec, a default looks like the same value written in the file, so the keys are refused here.
	for _, key := range schedule.TimeKeys {
		if b.places["schedule."+key] != nil {
			message, suggestion := schedule.NotWithAfter(key)
			b.diags.refuse("schedule."+key, message, suggestion)
		}
	}
	plain := schedule.Default()
	plain.After = s.After
	plain.Overlap = s.Overlap
	plain.Paused = s.Paused
	return &plain
}
