package alerts

import (
	"slices"
	"strings"

	"lanjobs/task"
)

const ownerIntro = " (submitted by "

// withOwner adds to the text of a problem whose job or schedule it is about, if several people use the cluster.
func (l *scan) withOwner(text string, p problem) string {
	owner := l.ownerOf(p)
	isNamed := strings.Contains(text, ownerIntro) // a rule may repeat the text of its open alert
	if owner == "" || isNamed || !l.isShared() {
		return text
	}
	named := text + ownerIntro + owner + ")"
	if len(named) > task.MaxMessageLength { // the ledger would cut it, and each evaluation would then see a change
		return text
	}
	return named
}

// ownerOf returns who has submitted the job or schedule of a problem, or "" if it has none.
func (l *scan) ownerOf(p problem) string {
	name, isAboutWork := strings.CutPrefix(string(p.subject), string(task.SubjectJob))
	if !isAboutWork {
		return ""
	}
	if j := l.State.Jobs.Get(p.job); j != nil {
		return l.State.Jobs.SubmitterOf(j)
	}
	if sc := l.State.Schedules.Get(name); sc != nil {
		return sc.By
	}
	return ""
}

func (l *scan) hasSeveralOwners() bool {
	owners := task.Map(slices.Concat(l.live, l.finished), l.State.Jobs.SubmitterOf)
	for _, sc := range l.State.Schedules.All() {
		owners = append(owners, sc.By)
	}
	return task.SeveralPersons(owners)
}
