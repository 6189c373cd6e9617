package syncer

import (
	"context"
	"slices"

	"lanjobs/task"
)

// Other commands deliver the results of a line's jobs too, for example retry --wait and get. If such a result replaces its source, it looks
// like the user's edit, and the file would be processed twice. This file tells the two apart by the receipt of the delivery.

// Receipt describes the file that lanjobs has last delivered to a path. The zero value stands for none.
type Receipt struct {
	Job  task.JobID // "" if a release before 0.13.0 has delivered the file
	Size int64
	Sum  task.Sum
}

func (r Receipt) content(path string) content {
	return content{path: path, Stamp: Stamp{Size: r.Size}, sum: r.Sum}
}

func (l *Line) receiptAt(path string) Receipt {
	if l.ReceiptAt == nil {
		return Receipt{}
	}
	return l.ReceiptAt(path)
}

// isDeliveredBy reports whether the file at a path of the record is a result of a job, as some command has delivered it.
func (l *Line) isDeliveredBy(ctx context.Context, job task.JobID, sc *scanner, path string) bool {
	there, err := sc.fileAt(path)
	receipt := l.receiptAt(there.path)
	return err == nil && receipt.Job == job && there.has(ctx, receipt.content(path))
}

// acceptDeliveries records the pending files that another command has replaced by their results. If the job of that result is not known to
// have had the line's work, an unfinished item still runs, but as a second pass, which keeps a copy.
func (pl *planner) acceptDeliveries(ctx context.Context, pending []Item) {
	if pl.cfg.HasRows {
		return
	}
	for _, item := range pending {
		e := pl.record.get(pl.paths.rel(item.Path))
		receipt, isNew := newReceipt(ctx, pl.line, pl.scanner, &e)
		switch {
		case !isNew:
			continue
		case pl.record.hasWorkOf(receipt.Job, &e):
			e.acceptInPlace(pl.scanner.mark(receipt.content(e.path)))
		case e.state != stateDone && pl.worksInPlace(item):
			result := []content{receipt.content(e.path)}
			e.former = slices.Concat(withoutAny(e.former, result), result)
		default:
			continue
		}
		pl.record.put(e)
		pl.owners.forget()
	}
}

func (pl *planner) worksInPlace(item Item) bool {
	results, _ := pl.paths.expectedResults(pl.line, item)
	return slices.Contains(results, pl.paths.rel(item.Path))
}

// newReceipt returns the receipt of the source of an entry, and whether that file has a delivered content which the entry does not know.
func newReceipt(ctx context.Context, line *Line, sc *scanner, e *entry) (Receipt, bool) {
	if e.state == stateNew {
		return Receipt{}, false
	}
	source, err := sc.sourceAt(e.path)
	if err != nil || source.Stamp == e.Stamp {
		return Receipt{}, false
	}
	receipt := line.receiptAt(source.path)
	expected, _ := e.inPlace()
	isKnown := receipt.Sum == e.sum || receipt.Sum == expected.sum
	return receipt, !isKnown && source.has(ctx, receipt.content(e.path))
}

// hasWorkOf reports whether a job belongs to the line, and was submitted with the work of an entry.
func (r *record) hasWorkOf(job task.JobID, e *entry) bool {
	if job != "" && job == e.latestJob() {
		return true
	}
	note, isNoted := r.noteOf(job)
	return isNoted && note.work == withoutExtra(e.work)
}

// acceptInPlace marks an entry as done, with a result that has replaced its source.
func (e *entry) acceptInPlace(result content) {
	isSource := func(c content) bool { return c.path == e.path }
	otherResults := slices.DeleteFunc(slices.Clone(e.results), isSource)
	e.former = withoutAny(e.made(), otherResults)
	e.results = append(otherResults, result)
	e.content = content{path: e.path, Stamp: Stamp{Size: result.Size}, sum: result.sum} // without a date, so the plan reads it once
	e.passed = sortedSet(e.passed, []string{e.work})
	e.state = stateDone
	e.stopped = ""
	e.note = outlasting(e.note)
	if e.job != "" {
		e.last = attempt{job: e.job}
		e.job = ""
	}
}
