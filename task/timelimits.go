package task

// TimeLimits are the timeout and the stall_timeout of an attempt. 0 means no limit.
type TimeLimits struct {
	Timeout      Millis `json:"timeout,omitempty"`
	StallTimeout Millis `json:"stall_timeout,omitempty"`
}

// TimeLimits returns the limits with which an attempt of the stage starts.
func (s *StageSpec) TimeLimits() TimeLimits {
	return TimeLimits{Timeout: s.Timeout, StallTimeout: s.StallTimeout}
}

// Longer returns the longer one of each limit. The order and the number of such calls do not matter, so a message with limits may be
// late or repeated.
func (l TimeLimits) Longer(other TimeLimits) TimeLimits {
	return TimeLimits{Timeout: longerLimit(l.Timeout, other.Timeout), StallTimeout: longerLimit(l.StallTimeout, other.StallTimeout)}
}

func longerLimit(a, b Millis) Millis {
	if a == 0 || b == 0 {
		return 0
	}
	return max(a, b)
}
