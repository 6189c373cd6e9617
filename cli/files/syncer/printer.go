package syncer

import (
	"fmt"
	"sync"

	"lanjobs/task"
)

// Printer prints the output of rows.
type Printer interface {
	// Print gets each row once, in the order of Invocation.Items. Outcome.Output is valid only during the call.
	Print(Outcome) error
	// Flush is called when the next row is not ready.
	Flush() error
	// AtEnd reports whether Print is to wait until all rows have ended. Only then does it get their results, and the failures of deliveries.
	AtEnd() bool
	// IsFailure reports whether RowOutput.Metadata describe a task that has failed.
	IsFailure(metadata []byte) bool
}

// Outcome is the status and the output of one row, for a Printer.
type Outcome struct {
	Index   int        // the index of the row in Invocation.Items
	Output  *RowOutput // nil if the row has no up-to-date output
	Failed  bool
	Why     string   // why it has failed or is waiting, as far as the run knows
	Results []string // their paths
}

// printer is a reorder buffer: it passes the output of the rows to Invocation.Printer in list order, each as soon as all earlier rows are printed.
type printer struct {
	inv   *Invocation
	store *store
	paths *pathResolver

	printing sync.Mutex // held during Printer.Print, which may wait for a slow reader
	next     int        // the index of the first row that is not printed
	missing  int        // how many rows were printed without output

	mu sync.Mutex
	// fresh overrides current for the rows whose cached output is stale, by item name. The value is nil until this run has got new output.
	fresh   map[string]*outputRef
	current []*outputRef // the cached output, by row index; nil before begin
}

// begin notes which rows have up-to-date cached output according to p. Nothing is printed before begin, because a row that has failed in an earlier
// job may run again.
func (w *printer) begin(p *Plan) {
	if w.inv.Printer == nil {
		return
	}
	w.current = make([]*outputRef, len(w.inv.Items))
	for i, item := range w.inv.Items {
		w.current[i] = w.store.manifest.get(w.paths.rel(item.Path)).output
	}
	w.fresh = map[string]*outputRef{}
	for _, s := range p.Steps {
		recorded := w.store.manifest.get(s.source.path).output
		switch s.Action {
		case Keep, Question:
		case Skip, Continue: // its task has failed, or its results could not be written
			w.fresh[s.Name] = nil
			if w.store.packs.has(recorded) {
				w.fresh[s.Name] = recorded
			}
		default:
			w.fresh[s.Name] = nil
		}
	}
}

// add sets the new output of a row, or withdraws the row's output if a is nil. It does nothing before begin.
func (w *printer) add(item string, a *outputRef) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.current != nil {
		w.fresh[item] = a
	}
}

// outputAt returns the up-to-date output of the row at index, or nil if there is none yet.
func (w *printer) outputAt(index int) *outputRef {
	w.mu.Lock()
	defer w.mu.Unlock()
	if a, isOutdated := w.fresh[w.inv.Items[index].Name]; isOutdated {
		return a
	}
	return w.current[index]
}

// printReady prints the next rows in order, up to the first one without output, and flushes. It does nothing before begin, or if Printer.AtEnd is
// true.
func (w *printer) printReady() error {
	if w.current == nil || w.inv.Printer.AtEnd() {
		return nil
	}
	w.printing.Lock()
	defer w.printing.Unlock()
	for w.next < len(w.current) && w.outputAt(w.next) != nil {
		if err := w.printNext(Outcome{}); err != nil {
			return err
		}
	}
	return w.inv.Printer.Flush()
}

// printNext fills o with the index and the cached output of the next row, prints it, and advances to the following row.
func (w *printer) printNext(o Outcome) (err error) {
	o.Index = w.next
	w.next++
	a := w.outputAt(o.Index)
	if a == nil {
		w.missing++
		return w.inv.Printer.Print(o)
	}
	o.Output, err = w.store.packs.read(a)
	if err != nil {
		return fmt.Errorf("the recorded output of %s cannot be read: %w", w.inv.Items[o.Index].Show(), err)
	}
	return w.inv.Printer.Print(o)
}

// printRest prints all remaining rows, with their failures and result paths, and flushes. Call it at the end of a run, when no Delivery is active.
func (r *syncRun) printRest(p *Plan) error {
	w := r.printer
	if w.current == nil {
		return nil
	}
	w.printing.Lock()
	defer w.printing.Unlock()
	stopped := map[string]*Step{}
	for _, s := range p.StepsWith(Wait, Refuse, Skip) {
		stopped[s.Name] = s
	}
	for _, item := range p.inv.Items[w.next:] {
		e := r.manifest.get(r.paths.rel(item.Path))
		o := Outcome{Why: r.failed[e.path]}
		o.Failed = o.Why != ""
		if s := stopped[item.Name]; s != nil {
			o.Failed, o.Why = s.Action != Wait, s.Why
		} else if e.state == stateDone {
			o.Results = task.Map(e.results, func(c snapshot) string { return r.paths.abs(c.path) })
		}
		if err := w.printNext(o); err != nil {
			return err
		}
	}
	return p.inv.Printer.Flush()
}
