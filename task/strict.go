package task

import (
	"fmt"
	"slices"
	"strings"

	"lanjobs/task/text/paste"
)

// A job is strict if it has the defaults of 0.14.0, and lenient if it has those of earlier releases. See StageSpec.Strict.

// StrictDefaults is what every new job has, once the cluster has its level.
var StrictDefaults = Feature{Key: "a job with the strict defaults", Level: 16, Used: (*Spec).IsStrict}

// IsStrict reports whether a job has the strict defaults.
func (s *Spec) IsStrict() bool {
	return s.StartsNoFollowers || s.KeepsResults || s.Umask != 0 || slices.ContainsFunc(s.Stages, func(st StageSpec) bool {
		return st.Strict || st.KeepsWritten || st.WorkdirIsCallers || st.GuardsFiles || len(st.LiteralFiles) > 0
	})
}

// LenientTerms are the values of a stage's keys under the lenient defaults, where they can differ from the strict ones.
type LenientTerms struct {
	Attempts int
	Lease    LeaseTerms
}

// Lenient returns a copy of a spec that was just loaded, with the lenient defaults.
func (s *Spec) Lenient() *Spec {
	out := *s.withoutEmptyFolders()
	out.Displaced = nil
	out.Umask = 0
	out.StartsNoFollowers = false
	out.KeepsResults = false
	out.Stages = Map(out.Stages, func(st StageSpec) StageSpec {
		st.Strict = false
		st.KeepsWritten = false
		st.WorkdirIsCallers = false
		st.GuardsFiles = false
		st.LiteralFiles = nil
		if terms, isDisplaced := s.Displaced[st.Name]; isDisplaced {
			st.Retry.Attempts = terms.Attempts
			st.Lease = terms.Lease
		}
		return st
	})
	return &out
}

// FitLevel makes a new job lenient if the level of its cluster asks for that. It then returns the LenientWarning.
func (s *Spec) FitLevel(level int, heldBackBy []string) (warning string) {
	if !s.IsStrict() {
		return ""
	}
	warning = LenientWarning(level, heldBackBy)
	if warning == "" {
		return ""
	}
	if s.Umask != 0 {
		warning = fmt.Sprintf("others may be able to read this job's files, because it gets the umask of its machines instead of %03o: %s", s.Umask, warning)
	}
	*s = *s.Lenient()
	return warning
}

// LenientWarning returns what a submitter must be told if a cluster has a level without StrictDefaults, and otherwise "". heldBackBy names
// the members that keep the cluster at that level, and is empty if all do.
func LenientWarning(level int, heldBackBy []string) string {
	isKnown := level >= FirstLevel // a node that has just started knows none
	if !isKnown || level >= StrictDefaults.Level {
		return ""
	}
	who := "every machine"
	if len(heldBackBy) > 0 {
		who = strings.Join(heldBackBy, ", ")
	}
	return fmt.Sprintf("new jobs get the defaults of lanjobs %s, which let some failures pass and unfetched results expire, until you upgrade %s. See: %s",
		OldestRelease, who, paste.Command("lanjobs help upgrade"))
}
