package schedule

import (
	"fmt"

	"lanjobs/task/text/names"
)

// TimeKeys are the settings that only a schedule with times can have.
var TimeKeys = []string{"timezone", "missed", "missed_within", "missed_max", "jitter"}

// NotWithAfter returns the error for one of TimeKeys in a schedule that runs after another job.
func NotWithAfter(key string) (message, suggestion string) {
	return "schedule." + key + " cannot be used with after, because the run starts when the other job ends, and is never missed", "remove " + key
}

// after checks a schedule that runs after another job.
func (c *compiled) after(spec *Spec) {
	if !names.ValidJob(spec.After) {
		c.report("after", fmt.Sprintf("schedule.after takes the name of one job, and %s %s", names.Quote(spec.After), names.WhyInvalidJob(spec.After)), "as in  after: import")
	}
	d := Default()
	set := map[string]bool{"timezone": spec.Timezone != d.Timezone, "missed": spec.Missed != d.Missed, "missed_within": spec.MissedWithin != 0,
		"missed_max": spec.MissedMax != 0, "jitter": spec.Jitter != 0}
	for _, key := range TimeKeys {
		if set[key] {
			message, suggestion := NotWithAfter(key)
			c.report(key, message, suggestion)
		}
	}
}
