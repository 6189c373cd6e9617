package jobfile

import (
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/text/duration"
	"lanjobs/task/text/names"
)

// LimitKeys are the keys of a job file that limit the time of an attempt.
var LimitKeys = []string{"timeout", "stall_timeout"}

// IsLimitKey reports whether a key of --set is one of LimitKeys, for all stages or as in stages.NAME.timeout.
func IsLimitKey(key string) bool {
	if rest, namesStage := strings.CutPrefix(key, "stages."); namesStage {
		_, key, _ = strings.Cut(rest, ".")
	}
	return slices.Contains(LimitKeys, key)
}

// WithLimits returns a copy of a stored job with other time limits, and needs none of the files that the job names. set has values of
// --set for which IsLimitKey is true. The copy's job file has them too, so that a later update keeps them.
func WithLimits(spec *task.Spec, set map[string]string) (*task.Spec, []task.Diagnostic) {
	if diags := CheckSet(set); len(diags) > 0 {
		return nil, diags
	}
	out := *spec
	out.Schedule = nil
	out.Stages = slices.Clone(spec.Stages)
	found := newDiagnostics(0)
	for _, s := range (flagReader{found}).settings(set) {
		setLimit(&out, s, found)
	}
	diags := found.sorted()
	if len(diags) == 0 && spec.Source != "" {
		out.Source, diags = WithSet(spec.Source, set)
	}
	return &out, diags
}

// setLimit gives the value of a setting to the stages for which it counts.
func setLimit(spec *task.Spec, s setting, found *diagnostics) {
	limit, err := duration.Parse(s.value.Value)
	if err != nil {
		found.refuseFlag(s.flag, "the value "+err.Error(), duration.Suggest(s.value.Value, err))
		return
	}
	if s.stage != "" && spec.Stage(s.stage) < 0 {
		stageNames := task.Map(spec.Stages, func(st task.StageSpec) string { return st.Name })
		found.refuseFlag(s.flag, "the job has no stage "+names.Quote(s.stage), names.DidYouMean(stageNames, s.stage))
		return
	}
	for i := range spec.Stages {
		st := &spec.Stages[i]
		switch {
		case s.stage != "" && s.stage != st.Name:
		case s.path[0] == "timeout":
			st.Timeout = limit
		default:
			st.StallTimeout = limit
		}
	}
}
