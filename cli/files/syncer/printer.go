package syncer

import (
	"fmt"
	"sync"

	"lanjobs/task"
)

// Printer prints the answers of rows.
type Printer interface {
	// Print gets each row once, in the order of Line.Items. The answer is valid only during the call.
	Print(Outcome) error
	// Flush is called when the next row is not ready.
	Flush() error
	// AtEnd reports whether Print is to wait until all rows have ended. Only then does it get their results, and the failures of deliveries.
	AtEnd() bool
	// IsFailure reports whether Answer.Facts describe a task that has failed.
	IsFailure(facts []byte) bool
}

// Outcome is how a row stands.
type Outcome struct {
	Place   int
	Answer  *Answer // nil if it has none that is up to date
	Failed  bool
	Why     string   // why it has failed or is waiting, as far as the run knows
	Results []string // their paths
}

// printer hands the answers of a line to its Printer in the order of its rows, each as soon as all before it are there.
type printer struct {
	line  *Line
	store *store
	paths *locator

	printing sync.Mutex // held during Printer.Print, which may wait for a slow reader
	next     int        // the place of the first row that is not printed
	missing  int        // how many rows were printed without an answer

	mu sync.Mutex
	// fresh has the rows whose recorded answers are outdated. The value is nil until this run has got a new one.
	fresh   map[string]*answerRef
	current []*answerRef // the recorded answers, by place; nil before begin
}

// begin notes which answers are up to date. Until then nothing is printed, because a row that has failed in an earlier job may run again.
func (w *printer) begin(p *Plan) {
	if w.line.Printer == nil {
		return
	}
	w.current = make([]*answerRef, len(w.line.Items))
	for i, item := range w.line.Items {
		w.current[i] = w.store.record.get(w.paths.rel(item.Path)).answer
	}
	w.fresh = map[string]*answerRef{}
	for _, s := range p.Steps {
		recorded := w.store.record.get(s.source.path).answer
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

// add notes the new answer of a row.
func (w *printer) add(item string, a *answerRef) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.current != nil {
		w.fresh[item] = a
	}
}

func (w *printer) answerAt(place int) *answerRef {
	w.mu.Lock()
	defer w.mu.Unlock()
	if a, isOutdated := w.fresh[w.line.Items[place].Name]; isOutdated {
		return a
	}
	return w.current[place]
}

// printReady prints up to the first row without an answer.
func (w *printer) printReady() error {
	if w.current == nil || w.line.Printer.AtEnd() {
		return nil
	}
	w.printing.Lock()
	defer w.printing.Unlock()
	for w.next < len(w.current) && w.answerAt(w.next) != nil {
		if err := w.printNext(Outcome{}); err != nil {
			return err
		}
	}
	return w.line.Printer.Flush()
}

// printNext gives an outcome its place and its answer, and prints it.
func (w *printer) printNext(o Outcome) (err error) {
	o.Place = w.next
	w.next++
	a := w.answerAt(o.Place)
	if a == nil {
		w.missing++
		return w.line.Printer.Print(o)
	}
	o.Answer, err = w.store.packs.read(a)
	if err != nil {
		return fmt.Errorf("the recorded output of %s cannot be read: %w", w.line.Items[o.Place].Show(), err)
	}
	return w.line.Printer.Print(o)
}

// printRest ends the output of a run, when no delivery is open.
func (r *pass) printRest(p *Plan) error {
	w := r.printer
	if w.current == nil {
		return nil
	}
	w.printing.Lock()
	defer w.printing.Unlock()
	stopped := map[string]*Step{}
	for _, s := range p.With(Wait, Refuse, Skip) {
		stopped[s.Name] = s
	}
	for _, item := range p.line.Items[w.next:] {
		e := r.record.get(r.paths.rel(item.Path))
		o := Outcome{Why: r.failed[e.path]}
		o.Failed = o.Why != ""
		if s := stopped[item.Name]; s != nil {
			o.Failed, o.Why = s.Action != Wait, s.Why
		} else if e.state == stateDone {
			o.Results = task.Map(e.results, func(c content) string { return r.paths.abs(c.path) })
		}
		if err := w.printNext(o); err != nil {
			return err
		}
	}
	return p.line.Printer.Flush()
}
