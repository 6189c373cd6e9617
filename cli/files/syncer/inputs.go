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
// from counting as inputs, or each run would make its own results stale.

// Inputs describes the files that all rows of an invocation get, by their names in the job.
type Inputs struct {
	Command string // a digest of the invocation without its files. Several commands may share a manifest
	Sums    map[string]task.Sum
	// Own names files that the invocation itself makes or uses, and that are no inputs: its results, its reports and its list.
	Own []string
	// OutputFiles lists the files that this run's output is redirected to, or that hold the output of an earlier run.
	OutputFiles []OutputFile
}

// OutputFile is a file that holds the redirected output of an invocation, or one of its reports.
type OutputFile struct {
	Name string
	Sum  task.Sum // "" for a log, and while it is being written
}

// anyCommand is the command digest of an entry that applies to all commands. Reports have it, because they are known by their content alone. So have
// the entries of 0.8.0, which noted neither a command nor a content.
const anyCommand = ""

// appliesTo reports whether a bookkeeping entry belongs to the command with this digest, or to anyCommand. It returns false for nil.
func (e *entry) appliesTo(command string) bool {
	return e != nil && (e.cacheKey == command || e.cacheKey == anyCommand)
}

// InputNotes tracks, in the manifest, which of the files that all tasks get are real inputs and which are the invocation's own output.
type InputNotes struct {
	store *store
	paths *pathResolver
	clock task.Clock
}

// OutputAt reports whether the file with this name and checksum is recorded as output of command. The OutputFile has no Sum if the file is known by its
// name alone, as a log is.
func (n *InputNotes) OutputAt(command, name string, sum task.Sum) (OutputFile, bool) {
	e := n.store.manifest.lookup(name, statePrinted)
	switch {
	case e.appliesTo(command) && e.note == "" && e.cacheKey != anyCommand:
		return OutputFile{Name: name}, true
	case e.appliesTo(command) && (e.note == "" || e.note == string(sum)), n.store.manifest.lookup(string(sum), stateTable).appliesTo(command):
		return OutputFile{name, sum}, true
	}
	return OutputFile{}, false
}

// IsReport reports whether a report was delivered under this file name, and whether that file was an input before.
func (n *InputNotes) IsReport(name string) (is, wasInput bool) {
	e := n.store.manifest.lookup(name, statePrinted)
	is = e != nil && e.cacheKey == anyCommand && e.note != ""
	return is, is && e.sum != ""
}

// NoteOutput records that a file holds output of command. If the file was an input until now, DigestOf keeps using its last checksum as an input,
// because dropping it would change the digest.
func (n *InputNotes) NoteOutput(command string, out OutputFile) {
	e := entry{path: out.Name, state: statePrinted, cacheKey: command, note: string(out.Sum)}
	old := n.store.manifest.lookup(out.Name, statePrinted)
	if old.appliesTo(command) || old != nil && command == anyCommand {
		e.sum = old.sum
	}
	if old != nil && old.cacheKey == anyCommand && out.Sum != "" {
		e.cacheKey = anyCommand
	}
	if input := n.store.manifest.lookup(out.Name, stateInput); input.appliesTo(command) || input != nil && command == anyCommand {
		e.sum = input.sum
	}
	if old == nil || old.cacheKey != e.cacheKey || old.note != e.note || old.sum != e.sum {
		n.store.manifest.put(e)
	}
}

// NoteTable records the checksum of a table that command has printed, unless table is "", and saves the manifest. Only tables are recognised by
// their content, because other output may equal an input by chance.
func (n *InputNotes) NoteTable(command string, table task.Sum) error {
	if table != "" && !n.store.manifest.lookup(string(table), stateTable).appliesTo(command) {
		n.store.manifest.put(entry{path: string(table), state: stateTable, cacheKey: command})
	}
	return n.store.save()
}

// SharedSum returns the checksum of a file that all tasks get. The manifest caches the checksum by the file's stamp, unless the file is so new that a
// write could still keep its mtime.
func (n *InputNotes) SharedSum(ctx context.Context, path string) (task.Sum, error) {
	stamp, err := StampOf(path)
	e := entry{path: n.paths.rel(path), Stamp: stamp, state: stateShared}
	if old := n.store.manifest.entries[e.key()]; err == nil && old != nil && old.Stamp == stamp {
		return old.sum, nil
	}
	settled := n.clock.Wall().Sub(time.Unix(0, stamp.Modified)).Abs() > coarsestMtimeStep
	e.sum = SumOf(ctx, path)
	if e.sum == "" {
		return "", errors.Join(fmt.Errorf("%s cannot be read", task.ShowFile(path)), context.Cause(ctx))
	}
	if settled {
		n.store.manifest.put(e)
	}
	return e.sum, nil
}

// DigestOf stores in the manifest which input files all rows share, and returns a digest of their checksums. A change of that digest makes all
// rows out of date. A former input that has become an output of the command keeps its last checksum in the digest, so it changes nothing.
func (n *InputNotes) DigestOf(in Inputs) string {
	for _, out := range in.OutputFiles {
		n.NoteOutput(in.Command, out)
	}
	for _, name := range in.Own {
		input := n.store.manifest.lookup(name, stateInput)
		if input != nil && n.store.manifest.lookup(name, stateRetired) == nil {
			n.store.manifest.put(entry{path: name, sum: input.sum, state: stateRetired})
		}
	}
	sums := map[string]task.Sum{}
	var gone []entry
	for _, e := range n.store.manifest.entries {
		_, isInput := in.Sums[e.path]
		mayHaveBeenInput := e.state == statePrinted || e.state == stateRetired
		switch {
		case e.state == stateInput && !isInput:
			gone = append(gone, *e)
		case mayHaveBeenInput && e.sum != "" && e.appliesTo(in.Command):
			sums[e.path] = e.sum
		}
	}
	for _, e := range gone {
		n.store.manifest.drop(e)
	}
	for name, sum := range in.Sums {
		sums[name] = sum
		if old := n.store.manifest.lookup(name, stateInput); !old.appliesTo(in.Command) || old.sum != sum {
			n.store.manifest.put(entry{path: name, sum: sum, state: stateInput, cacheKey: in.Command})
		}
	}
	var text []byte
	for _, name := range slices.Sorted(maps.Keys(sums)) {
		text = fmt.Appendf(text, "%q %s\n", name, sums[name])
	}
	return Digest(string(text))
}
