package task

import (
	"slices"
	"time"
)

// WithoutItems returns a copy of the spec whose stages have no lists of items.
func (s *Spec) WithoutItems() *Spec {
	out := *s
	out.Stages = slices.Clone(s.Stages)
	for i := range out.Stages {
		out.Stages[i].Items = nil
	}
	return &out
}

// slowRate is how many bytes of a job are assumed to reach all members in a second, on poor Wi-Fi.
const slowRate = 64 << 10

// TimeToSend returns the time, in whole seconds, that a request with so many bytes gets in addition to that of a small one.
func TimeToSend(bytes int) time.Duration { return time.Duration(bytes/slowRate) * time.Second }
