package guard

import "lanjobs/task"

// lengthen gives an attempt those of the time limits that are longer than its own. One that was told to stop keeps its limits, so that
// its end names the one that it has exceeded. The caller holds mu.
func (a *attempt) lengthen(limits task.TimeLimits) {
	if a.stop.reason != "" {
		return
	}
	own := task.TimeLimits{Timeout: a.launch.Timeout, StallTimeout: a.launch.StallTimeout}
	limits = limits.Longer(own)
	switch {
	case limits.Timeout == 0:
		a.timeoutAt = 0
	case a.timeoutAt != 0: // a freeze or a new item may have moved it since the start
		a.timeoutAt = a.timeoutAt.Add((limits.Timeout - own.Timeout).Duration())
	}
	a.launch.Timeout = limits.Timeout
	a.launch.StallTimeout = limits.StallTimeout
}
