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

const atLeastKey = "success.at_least"

// IsLimitKey reports whether a key of --set is one of LimitKeys, for all stages or as in stages.NAME.timeout.
func IsLimitKey(key string) bool { return slices.Contains(LimitKeys, withoutStage(key)) }

// NeedsNoFiles reports whether WithLimits can apply a key of --set.
func NeedsNoFiles(key string) bool { return IsLimitKey(key) || withoutStage(key) == atLeastKey }

func withoutStage(key string) string {
	if rest, namesStage := strings.CutPrefix(key, "stages."); namesStage {
		_, key, _ = strings.Cut(rest, ".")
	}
	return key
}

// WithLimits returns a copy of a stored job with other time limits or another success.at_least, and needs none of the job's files. set
// has values of --set for which NeedsNoFiles is true. The copy's job file has them too, for a later update.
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
		out.Source, diags = WithSet(Migrated(spec.Source), set)
	}
	return &out, diags
}

// setLimit gives the value of a setting to the stages for which it counts.
func setLimit(spec *task.Spec, s setting, found *diagnostics) {
	change := changeOf(s, found)
	if change == nil {
		return
	}
	if s.stage != "" && spec.Stage(s.stage) < 0 {
		stageNames := task.Map(spec.Stages, func(st task.StageSpec) string { return st.Name })
		found.refuseFlag(s.flag, "the job has no stage "+names.Quote(s.stage), names.DidYouMean(stageNames, s.stage))
		return
	}
	for i := range spec.Stages {
		if st := &spec.Stages[i]; s.stage == "" || s.stage == st.Name {
			change(st)
		}
	}
}

// changeOf returns what a setting does to a stage, or nil if its value is wrong.
func changeOf(s setting, found *diagnostics) func(*task.StageSpec) {
	text := s.value.Value
	key := strings.Join(s.path, ".")
	if key == atLeastKey {
		needed, isValid := partOrCount(text)
		if !isValid {
			found.refuseFlag(s.flag, "the value is neither a percentage nor a count", shareAdvice)
			return nil
		}
		return func(st *task.StageSpec) {
			st.Success.Percent = needed.Percent
			st.Success.Count = needed.Count
		}
	}
	limit, err := duration.Parse(text)
	if err != nil {
		found.refuseFlag(s.flag, "the value "+err.Error(), duration.Advice)
		return nil
	}
	if key == "timeout" {
		return func(st *task.StageSpec) { st.Timeout = limit }
	}
	return func(st *task.StageSpec) { st.StallTimeout = limit }
}
