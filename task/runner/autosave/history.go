package autosave

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"lanjobs/task/runner/files"
	"lanjobs/task/runner/guard"
)

// This file decides whether a file is half written. See "no half-written state is saved" in docs/internals/laws.md. Its times are those
// for which the task has run, because a frozen program does not finish its file.

const (
	// restTime is how long the files must stay as they are after a rewrite. A program may write its state into several, one after the other.
	restTime = time.Second
	// slowestRewrite is how long a file that is visibly being written anew does not count as a log, however short the period is.
	slowestRewrite = time.Minute
	// neverRests is after how long without a rest a file counts as one that has none.
	neverRests = 3 * restTime
)

// listing is the part of a workspace.Listing that a history needs.
type listing interface {
	Stamps() map[string]files.Stamp
	Ends(name string, size int64) string
	IsOfDatabase(name string) bool
}

// history is what the looks so far have shown about the files of an attempt.
type history struct {
	period time.Duration
	now    time.Duration // of the last look
	at     int64         // the same moment by files.Now; 0 before the first look
	files  map[string]*fileHistory

	makingSince, makingUntil time.Duration // the last row of new files without a rest
}

type fileHistory struct {
	stamp        files.Stamp // zero once the file is deleted
	ends         string
	isOfDatabase bool
	isFirst      bool // this attempt has made it, and has not written it again
	hasGrown     bool // its last change has only added to its end

	isOpen     bool
	isAppended bool
	openSince  time.Duration
	fullSize   int64 // the largest size since it was last seen closed
	// wasFinished means that this attempt has written and closed the file, and isReopened that it has begun to write it anew.
	wasFinished, isReopened bool

	restlessSince, restlessUntil time.Duration // the last row of rewrites without a rest
	isRenamed                    bool          // in that row, another file has taken its name

	afterLook change // what has happened to it between the last look and its listing
}

// change says how a file differs from its earlier self.
type change uint8

const (
	unchanged change = iota
	grown
	rewritten // in place, or made
	replaced
)

// noteGiven records the files that the task finds at its start.
func (h *history) noteGiven(list listing) {
	for name, stamp := range list.Stamps() {
		f := &fileHistory{fullSize: stamp.Size}
		f.read(list, name)
		h.files[name] = f
	}
}

// add records a look, and the listing that has followed it.
func (h *history) add(look *guard.Look, list listing) {
	before := h.now
	h.now = look.Ran.Duration()
	frozen := max(time.Duration(look.At-cmp.Or(h.at, look.At))-(h.now-before), 0)
	h.at = look.At
	for name, stamp := range list.Stamps() {
		if h.files[name] == nil {
			h.noteMade(name, before)
		}
		f := h.files[name]
		isOpen := slices.Contains(look.Open, stamp.Inode) || slices.Contains(look.Mapped, stamp.Inode)
		wasClosed := f.exists() && !f.isOpen
		hasShrunk := stamp.Size < f.stamp.Size
		how := f.read(list, name)
		if wasClosed && how >= rewritten {
			f.isFirst = false
		}
		age := time.Duration(look.At - stamp.Touched)
		f.afterLook = unchanged
		if age < 0 {
			f.afterLook = how
		}
		wasClosedNow := f.isOpen && !isOpen
		if how >= rewritten || wasClosedNow {
			f.noteRewrite(max(h.now-max(age-frozen, 0), before), how)
		}
		isBegunAnew := !f.isOpen || hasShrunk || how == replaced
		if isOpen && isBegunAnew {
			f.openSince = h.now
		}
		f.noteUse(isOpen, how)
		f.isAppended = slices.Contains(look.Appended, stamp.Inode)
	}
	h.noteDeleted(list)
}

// noteMade records a file that was missing at the look before.
func (h *history) noteMade(name string, before time.Duration) {
	h.files[name] = &fileHistory{isFirst: true}
	if before >= h.makingUntil {
		h.makingSince = h.now
	}
	h.makingUntil = h.now + restTime
}

// read updates what is known of the file's content, and returns how that has changed.
func (f *fileHistory) read(list listing, name string) change {
	f.isOfDatabase = list.IsOfDatabase(name) // also for an unchanged file, because the answer depends on others
	was, is := f.stamp, list.Stamps()[name]
	how := rewritten
	switch {
	case is == was:
		return unchanged
	case f.exists() && is.Inode != was.Inode:
		how = replaced
	case was.Size > 0 && is.Size > was.Size && list.Ends(name, was.Size) == f.ends:
		how = grown
	}
	f.hasGrown = how == grown
	f.stamp = is
	f.ends = list.Ends(name, is.Size)
	return how
}

func (f *fileHistory) exists() bool { return f.stamp != files.Stamp{} }

func (f *fileHistory) noteRewrite(at time.Duration, how change) {
	if at >= f.restlessUntil {
		f.restlessSince = at
		f.isRenamed = false
	}
	f.restlessUntil = at + restTime
	f.isRenamed = f.isRenamed || how == replaced // not each time, because a file system may give out two inodes in turn
}

func (f *fileHistory) noteUse(isOpen bool, how change) {
	if isOpen {
		f.isReopened = f.isReopened || f.wasFinished && how >= rewritten
		f.fullSize = max(f.fullSize, f.stamp.Size)
	} else {
		wasWritten := f.isOpen || how != unchanged
		f.wasFinished = f.wasFinished || wasWritten && f.stamp.Size > 0
		f.isReopened = false
		f.fullSize = f.stamp.Size
	}
	f.isOpen = isOpen
}

// noteDeleted counts a deletion as a rewrite, because a program may move its old state away just before it puts the new one there.
func (h *history) noteDeleted(list listing) {
	for name, f := range h.files {
		_, isListed := list.Stamps()[name]
		switch {
		case isListed:
		case f.exists():
			*f = fileHistory{isOfDatabase: f.isOfDatabase, restlessSince: h.now, restlessUntil: h.now + restTime}
		case h.now >= f.restlessUntil:
			delete(h.files, name)
		}
	}
}

// halfWritten returns a file that must not be saved now, or "". It leaves out those for which isExcused, which may be nil, is true.
func (h *history) halfWritten(isExcused func(*fileHistory) bool) string {
	var restless []string
	for _, name := range slices.Sorted(maps.Keys(h.files)) {
		f := h.files[name]
		switch {
		case f.isOfDatabase: // SQLite recovers from any moment
		case isExcused != nil && isExcused(f):
		case f.isOpen && !h.isLog(f):
			return name
		case !f.isOpen && h.now < f.restlessUntil && !h.isOneOfMany(f):
			restless = append(restless, name)
		}
	}
	if len(restless) == 0 || len(restless) == 1 && h.isAlwaysWhole(h.files[restless[0]]) {
		return ""
	}
	return restless[0]
}

// isLog reports whether a file has been open for so long that the program will not close it.
func (h *history) isLog(f *fileHistory) bool {
	patience := h.period
	if f.isWrittenAnew() {
		patience = max(patience, slowestRewrite)
	}
	return h.now-f.openSince >= patience
}

func (f *fileHistory) isWrittenAnew() bool { return f.isReopened || f.stamp.Size < f.fullSize }

// isAlwaysWhole reports whether a program keeps replacing a file by a finished one. A wait for its rest would never end.
func (h *history) isAlwaysWhole(f *fileHistory) bool {
	return f.isRenamed && h.now-f.restlessSince >= neverRests
}

// isOneOfMany reports whether a file is new, and its program has made new ones for a period without a rest, as a renderer of frames does.
func (h *history) isOneOfMany(f *fileHistory) bool {
	return f.isFirst && f.afterLook == unchanged && h.now-h.makingSince >= max(h.period, neverRests)
}
