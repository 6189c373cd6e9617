// Package adopttest makes the specs of earlier releases for tests.
package adopttest

import (
	"strings"

	"lanjobs/task"
)

// Old returns a copy of a spec that was just loaded, as 0.13.0 has made it of the same job file.
func Old(today *task.Spec) *task.Spec {
	spec := *today
	spec.KeepsResults = false
	spec.Files = task.OnlyFiles(spec.Files)
	spec.Stages = task.Map(spec.Stages, func(st task.StageSpec) task.StageSpec {
		st.Strict = false
		st.GuardsFiles = false
		st.KeepsWritten = false
		st.LiteralFiles = nil
		if !strings.Contains(spec.Source, "attempts") && !st.StartsOnce() {
			st.Retry.Attempts = task.DefaultRetry().Attempts
		}
		if st.Lease.Auto && !strings.Contains(spec.Source, "auto") {
			st.Lease = task.DefaultLease(task.DefaultTTL)
		}
		return st
	})
	return &spec
}
