package loader

import (
	"context"
	"slices"
	"sync"

	"lanjobs/cli/guess"
	"lanjobs/task/spec/jobfile"
	"lanjobs/task/spec/origin"
)

// LintNotes returns what a job of a file probably does not do as its author expects. If kinds are given, it returns only these.
// A recipe has been checked by its makers, and nobody reads what each run of a schedule would say again.
func (l *Loader) LintNotes(ctx context.Context, f *File, job jobfile.Job, kinds ...guess.Kind) []string {
	getenv := l.Call.Machine.Getenv
	if f.IsRecipe || getenv(origin.ArgumentsVar) != "" {
		return nil
	}
	checked := &guess.Job{Spec: job.Spec, FromFile: true, MakesSchedule: l.Repeated, Getenv: getenv,
		Cluster: sync.OnceValue(func() guess.Cluster { return l.cluster(ctx) })}
	return checked.Notes(slices.DeleteFunc(checked.Findings(), func(f guess.Finding) bool { return kinds != nil && !slices.Contains(kinds, f.Kind) }))
}

// LintItems prints the notes that depend on the items of a job. It is for --sync, which first loads a job without them.
func (l *Loader) LintItems(ctx context.Context, f *File, job jobfile.Job) {
	for _, note := range l.LintNotes(ctx, f, job, guess.UnsentForItems) {
		l.Call.Report.Note("%s: note: %s", f.Name, note)
	}
}

func (l *Loader) cluster(ctx context.Context) guess.Cluster {
	if l.Local {
		return guess.Cluster{}
	}
	v, err := l.statusHere(ctx)
	if err != nil { // submit starts a node, and a login has one elsewhere
		return guess.Cluster{Exists: l.Stored != nil || l.Call.Reach.UsesLogin()}
	}
	found := guess.Cluster{Exists: true, Self: v.SelfName}
	for _, n := range v.Nodes {
		found.Variables = append(found.Variables, guess.VariablesIn(n.Labels)...)
	}
	return found
}
