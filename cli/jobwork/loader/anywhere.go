package loader

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"lanjobs/cli/guess"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// surroundings says where a command is typed.
type surroundings struct {
	node    string // "" if no node runs here
	several bool   // the cluster has, or may have, more than one machine
}

func (l *Loader) lookAround(ctx context.Context) surroundings {
	v, err := l.statusHere(ctx)
	if err != nil {
		return surroundings{several: len(l.Call.Reach.Logins().Names()) > 0}
	}
	return surroundings{node: v.SelfName, several: len(v.Nodes) > 1}
}

// newAnywhereNotes returns the notes that a schedule may run on any machine. A terminal gets none if the schedule that spec replaces has
// the same notes.
func (l *Loader) newAnywhereNotes(ctx context.Context, spec *task.Spec, here func() surroundings) []string {
	notes := anywhereNotes(spec, here)
	if len(notes) == 0 || !l.Call.Report.Calm() {
		return notes
	}
	old, err := l.Call.API.Try(ctx, apitype.GetScheduleSpec.At(spec.Name))
	if err == nil && slices.Equal(anywhereNotes(old, here), notes) {
		return nil
	}
	return notes
}

// anywhereNotes warns that a schedule may run on any machine, because people who come from cron expect this one. In a cluster of one
// machine it warns only if the job names a folder, which would be another folder on a machine that joins later.
func anywhereNotes(spec *task.Spec, here func() surroundings) []string {
	if spec.Schedule == nil || slices.ContainsFunc(spec.Stages, isPlaced) {
		return nil
	}
	if !here().several && !guess.NamesMachinePath(spec) {
		return nil
	}
	return []string{fmt.Sprintf("%s may run on any machine of the cluster. If it needs the files or services of one, add  placement: {require: [node=%s]}",
		spec.Name, cmp.Or(here().node, "NAME"))}
}

// isPlaced reports whether the author of a stage has said where it runs.
func isPlaced(st task.StageSpec) bool {
	chooses := func(r task.Requirement) bool {
		return !strings.HasPrefix(r.Label, task.UserLabel) && (st.Image == "" || r.Label != "os")
	}
	return st.Broadcast || len(st.Paths) > 0 || slices.ContainsFunc(st.Require, chooses)
}
