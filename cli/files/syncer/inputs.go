package syncer

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"lanjobs/task"
)

// A sweep writes into the folder from which it reads: its results, its table, and whatever its command saves. This file keeps such files
// from counting as inputs, or each run would outdate the one before.

// Inputs describes the files that all rows of a line get, by their names in the job.
type Inputs struct {
	Command string // a digest of the line without its files. Several commands may share a record
	Sums    map[string]task.Sum
	// Own names further files, which are the line's own: its results, its reports and its list.
	Own []string
	// Printed has the files that take the output of this run, or have that of an earlier one.
	Printed []Output
}

// Output is a file that has the output of a command, or one of its reports.
type Output struct {
	Name string
	Sum  task.Sum // "" for a log, and while it is being written
}

// anyCommand is the command of a report, which is known by its content alone. 0.8.0 has noted neither a command nor a content.
const anyCommand = ""

func (e *entry) isOf(command string) bool {
	return e != nil && (e.work == command || e.work == anyCommand)
}

// InputNotes is what the record says about the files that all tasks get, and about the line's own output among them.
type InputNotes struct {
	store *store
	paths *locator
	clock task.Clock
}

// OutputAt returns how a file is known as the output of a command, and whether it is.
func (n *InputNotes) OutputAt(command, name string, sum task.Sum) (Output, bool) {
	e := n.store.record.about(name, statePrinted)
	switch {
	case e.isOf(command) && e.note == "" && e.work != anyCommand:
		return Output{Name: name}, true
	case e.isOf(command) && (e.note == "" || e.note == string(sum)), n.store.record.about(string(sum), stateTable).isOf(command):
		return Output{name, sum}, true
	}
	return Output{}, false
}

// IsReport reports whether a report has had a name, and whether that file was an input before.
func (n *InputNotes) IsReport(name string) (is, wasInput bool) {
	e := n.store.record.about(name, statePrinted)
	is = e != nil && e.work == anyCommand && e.note != ""
	return is, is && e.sum != ""
}

// NoteOutput records the content of a file that has the output of a command. If it was an input until now, it keeps that checksum in
// DigestOf, because its absence would be a change.
func (n *InputNotes) NoteOutput(command string, out Output) {
	e := entry{content: content{path: out.Name}, state: statePrinted, work: command, note: string(out.Sum)}
	old := n.store.record.about(out.Name, statePrinted)
	if old.isOf(command) || old != nil && command == anyCommand {
		e.sum = old.sum
	}
	if old != nil && old.work == anyCommand && out.Sum != "" {
		e.work = anyCommand
	}
	if input := n.store.record.about(out.Name, stateInput); input.isOf(command) || input != nil && command == anyCommand {
		e.sum = input.sum
	}
	if old == nil || old.work != e.work || old.note != e.note || old.sum != e.sum {
		n.store.record.put(e)
	}
}

// NotePrinted records the checksum of a table that a command has printed, unless that is "", and saves the record. Other output may be equal
// to an input by chance.
func (n *InputNotes) NotePrinted(command string, table task.Sum) error {
	if table != "" && !n.store.record.about(string(table), stateTable).isOf(command) {
		n.store.record.put(entry{content: content{path: string(table)}, state: stateTable, work: command})
	}
	return n.store.save()
}

// SharedSum returns the checksum of a file that all tasks get. It reads the file only if that has changed.
func (n *InputNotes) SharedSum(ctx context.Context, path string) (task.Sum, error) {
	stamp, err := StampOf(path)
	e := entry{content: content{path: n.paths.rel(path), Stamp: stamp}, state: stateShared}
	if old := n.store.record.entries[e.key()]; err == nil && old != nil && old.Stamp == stamp {
		return old.sum, nil
	}
	settled := n.clock.Wall().Sub(time.Unix(0, stamp.Modified)).Abs() > dateStep
	e.sum = SumOf(ctx, path)
	if e.sum == "" {
		return "", errors.Join(fmt.Errorf("%s cannot be read", task.ShowFile(path)), context.Cause(ctx))
	}
	if settled {
		n.store.record.put(e)
	}
	return e.sum, nil
}

// DigestOf returns the part of Line.Work that some inputs make up. A file that the line overwrites for the first time may have counted as
// an input before. It then keeps its last checksum, because its absence would be a change.
func (n *InputNotes) DigestOf(in Inputs) string {
	for _, out := range in.Printed {
		n.NoteOutput(in.Command, out)
	}
	for _, name := range in.Own {
		input := n.store.record.about(name, stateInput)
		if input != nil && n.store.record.about(name, stateRetired) == nil {
			n.store.record.put(entry{content: content{path: name, sum: input.sum}, state: stateRetired})
		}
	}
	sums := map[string]task.Sum{}
	var gone []entry
	for _, e := range n.store.record.entries {
		_, isInput := in.Sums[e.path]
		mayHaveBeenInput := e.state == statePrinted || e.state == stateRetired
		switch {
		case e.state == stateInput && !isInput:
			gone = append(gone, *e)
		case mayHaveBeenInput && e.sum != "" && e.isOf(in.Command):
			sums[e.path] = e.sum
		}
	}
	for _, e := range gone {
		n.store.record.drop(e)
	}
	for name, sum := range in.Sums {
		sums[name] = sum
		if old := n.store.record.about(name, stateInput); !old.isOf(in.Command) || old.sum != sum {
			n.store.record.put(entry{content: content{path: name, sum: sum}, state: stateInput, work: in.Command})
		}
	}
	var text []byte
	for _, name := range slices.Sorted(maps.Keys(sums)) {
		text = fmt.Appendf(text, "%q %s\n", name, sums[name])
	}
	return Digest(string(text))
}
