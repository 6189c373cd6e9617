package report

import (
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/text/wording"
)

// This file has the facts that the calm form holds back for the closing line.

// Condition is a kind of fact that stays true from one run to the next. It has the words that follow its count.
type Condition struct{ one, many string }

// The standing conditions.
var (
	LeftOut = Condition{"left out", "left out"}
	Kept    = Condition{"earlier file kept", "earlier files kept"}
	Alert   = Condition{"urgent alert", "urgent alerts"}
)

// Standing is a condition that this run has not caused.
type Standing struct {
	Condition   Condition
	Count       int
	First       string // the name of the first file, or the subject of the first alert
	Explanation string

	dir   string // where the names start; only LeftOutOfList sets it
	names []string
}

// Standing reports a standing condition. The calm form counts it in the closing line, and explains it only if the command has no such line.
func (r *Reporter) Standing(s Standing) {
	if !r.Calm() {
		r.Note("%s", s.Explanation)
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.standing = append(r.standing, s)
}

// LeftOut reports a note about some files that a pattern leaves out. A note without names is no standing condition.
func (r *Reporter) LeftOut(names []string, explanation string) {
	r.LeftOutOfList("", names, explanation)
}

// LeftOutOfList reports a note about files that would have been items, but that a pattern leaves out. Their names start in dir.
func (r *Reporter) LeftOutOfList(dir string, names []string, explanation string) {
	if len(names) == 0 {
		r.Note("%s", explanation)
		return
	}
	r.Standing(Standing{Condition: LeftOut, Count: len(names), First: task.ShowFile(names[0]), Explanation: explanation, dir: dir, names: names})
}

// ExplainNew explains why some files of LeftOutOfList are left out, if they are new. The closing line still counts them.
func (r *Reporter) ExplainNew(isNew func(path string) bool) {
	r.mu.Lock()
	all := slices.Clone(r.standing)
	r.mu.Unlock()
	for _, s := range all {
		isOld := func(name string) bool { return s.dir == "" || !isNew(pathIn(s.dir, name)) }
		arrived := slices.DeleteFunc(slices.Clone(s.names), isOld)
		switch len(arrived) {
		case 0:
		case len(s.names):
			r.Note("%s", s.Explanation)
		default:
			r.Note("%s. New: %s", s.Explanation, wording.FirstFew(task.Map(arrived, task.ShowFile), itemsShown, ", "))
		}
	}
}

func pathIn(dir, name string) string {
	if filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(dir, name)
}

// Explain explains the standing conditions so far, for a run that is the first to meet them.
func (r *Reporter) Explain() {
	for _, s := range r.takeStanding() {
		r.Note("%s", s.Explanation)
	}
}

func (r *Reporter) takeStanding() []Standing {
	r.mu.Lock()
	defer r.mu.Unlock()
	taken := r.standing
	r.standing = nil
	return taken
}

// deliveries sums up the files that have arrived.
type deliveries struct {
	count  int
	first  string
	folder string // the innermost folder that has them all, or "."
}

func (d *deliveries) add(name string) {
	if d.count == 0 {
		d.first = name
		d.folder = path.Dir(name)
	}
	d.count++
	for d.folder != path.Dir(d.folder) && !strings.HasPrefix(name, d.folder+"/") {
		d.folder = path.Dir(d.folder)
	}
}

func (d deliveries) String() string {
	switch {
	case d.count == 0:
		return ""
	case d.count == 1:
		return "fetched " + task.ShowFile(d.first)
	case d.folder == ".":
		return "fetched " + wording.Count(d.count, "file")
	}
	return fmt.Sprintf("fetched %s into %s", wording.Count(d.count, "file"), task.ShowFile(d.folder+"/"))
}

// Delivered reports a file that has arrived from a machine. The calm form shows it as progress, and counts it in the closing line.
func (r *Reporter) Delivered(name, machine string, size int64) {
	if !r.Calm() {
		r.Note("%s %s   from %s, %s", r.Now(), task.ShowFile(name), machine, task.Bytes(size))
		return
	}
	r.Progress("%s", task.ShowFile(name))
	r.mu.Lock()
	defer r.mu.Unlock()
	r.delivered.add(name)
}

// CountsDelivered says that the command has counted the files so far in a line of its own.
func (r *Reporter) CountsDelivered() { r.takeDelivered() }

func (r *Reporter) takeDelivered() deliveries {
	r.mu.Lock()
	defer r.mu.Unlock()
	taken := r.delivered
	r.delivered = deliveries{}
	return taken
}

// Outcome is the closing line of a command. Scripts read it as the last line of a log.
type Outcome struct {
	Text      string // the counts of the calm form are added to it
	End       string // what follows them, such as a full stop
	IsWarning bool   // it is printed with --quiet too
}

// Outcome reports how a command has ended.
func (r *Reporter) Outcome(o Outcome) {
	r.EndProgress()
	text := o.Text + screen.Optional(", %s", r.takeDelivered().String())
	standing := r.takeStanding()
	line := text + counts(standing, true) + o.End
	if len(r.Screen.Err().Wrap(line)) > 1 {
		line = text + counts(standing, false) + o.End
	}
	if o.IsWarning {
		r.Warn("%s", line)
	} else {
		r.Note("%s", line)
	}
}

// counts returns a text such as ", 2 left out (OLD.TXT, …), 1 earlier file kept".
func counts(all []Standing, withNames bool) (text string) {
	for _, condition := range []Condition{LeftOut, Kept, Alert} {
		count, first := 0, ""
		for _, s := range all {
			if s.Condition != condition {
				continue
			}
			if count == 0 && (withNames || condition == Alert) { // nothing else says what an alert is about
				first = s.First
			}
			count += s.Count
		}
		switch {
		case count == 1:
			text += ", 1 " + condition.one + screen.Optional(" (%s)", first)
		case count > 1:
			text += fmt.Sprintf(", %d %s", count, condition.many) + screen.Optional(" (%s, …)", first)
		}
	}
	return text
}

// Close ends the report of a command. It prints what no closing line has counted, so that nothing is lost after an error or Ctrl-C.
func (r *Reporter) Close() {
	r.EndProgress()
	r.Explain()
	if delivered := r.takeDelivered(); delivered.count > 0 {
		r.Note("lanjobs: %s.", delivered)
	}
}
