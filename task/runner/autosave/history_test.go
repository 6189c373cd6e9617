package autosave

import (
	"slices"
	"strings"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner/files"
	"lanjobs/task/runner/guard"
)

// disk is the folder of a make-believe program, in virtual time.
type disk struct {
	now      time.Duration
	stamps   map[string]files.Stamp
	content  map[string]string
	open     []uint64
	appended []uint64
	inodes   uint64
}

func (d *disk) Stamps() map[string]files.Stamp      { return d.stamps }
func (d *disk) Ends(name string, size int64) string { return d.content[name][:size] }
func (d *disk) IsOfDatabase(name string) bool       { return strings.HasPrefix(name, "db") }

// do plays an action such as "open:state".
func (d *disk) do(action string) {
	verb, name, _ := strings.Cut(action, ":")
	stamp, exists := d.stamps[name]
	if !exists || verb == "rename" {
		d.inodes++
		stamp.Inode = d.inodes
	}
	line := d.now.String() + "\n"
	switch verb {
	case "append":
		d.appended = append(d.appended, stamp.Inode)
		fallthrough
	case "open":
		d.open = append(d.open, stamp.Inode)
		d.content[name] = line
	case "close":
		d.open = slices.DeleteFunc(d.open, func(inode uint64) bool { return inode == stamp.Inode })
	case "add":
		d.content[name] += line
	case "write", "rename":
		d.content[name] = line
	case "delete":
		delete(d.stamps, name)
		return
	}
	stamp.Size = int64(len(d.content[name]))
	stamp.Touched = int64(d.now)
	d.stamps[name] = stamp
}

func (d *disk) look() *guard.Look {
	look := &guard.Look{At: int64(d.now), Ran: task.MillisOf(d.now)}
	look.Open = slices.Clone(d.open)
	look.Appended = d.appended
	return look
}

// play plays a story with a period of 2 s. Commas part its steps, which take half a second each. It returns a letter for each step: S if
// the files may be saved after it, or else a dot.
func play(story string) (*history, *disk, string) {
	h := &history{period: 2 * time.Second, files: map[string]*fileHistory{}}
	d := &disk{stamps: map[string]files.Stamp{}, content: map[string]string{}}
	verdicts := ""
	for step := range strings.SplitSeq(story, ",") {
		d.now += 500 * time.Millisecond
		for action := range strings.FieldsSeq(step) {
			d.do(action)
		}
		h.add(d.look(), d)
		if h.halfWritten(nil) == "" {
			verdicts += "S"
		} else {
			verdicts += "."
		}
	}
	return h, d, verdicts
}

func TestNoHalfWrittenStateIsSaved(t *testing.T) {
	often := func(step string) string { return strings.Repeat(step+",", 7) + step }
	for name, c := range map[string]struct{ story, want string }{
		"a rewrite needs a rest":           {"write:a,,,write:a,write:b,,", "..S...S"},
		"a slow write":                     {"open:a,,,add:a close:a,,", ".....S"},
		"an open log":                      {"open:log," + often("add:log"), "....SSSSS"},
		"a log that is closed each time":   {often("add:log"), "..SSSSSS"},
		"a rewrite that outlasts a period": {"write:a,open:a," + often("add:a") + ",close:a,,", "............S"},
		"always rewritten":                 {often("write:a"), "........"},
		"always renamed":                   {often("rename:a"), "......SS"},
		"two that are always renamed":      {often("rename:a rename:b"), "........"},
		"the old state is moved away":      {"write:a,,,delete:a,rename:a,,", "..S...S"},
		"ever more files":                  {"write:a,write:b,write:c,write:d,write:e,write:f,write:g,open:h,close:h,write:h", "......S.S."},
		"a busy database":                  {"open:db open:db-journal,write:db,delete:db-journal", "SSS"},
	} {
		if _, _, got := play(c.story); got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}

func TestStopSavesNoHalfWrittenState(t *testing.T) {
	for name, c := range map[string]struct {
		before, handler string
		isPiped         bool
		want            string
	}{
		"a state at rest":            {before: "write:a,,"},
		"between two files":          {before: "write:a write:b,,,write:a", want: "a"},
		"in a write":                 {before: "open:a", handler: "add:a close:a", want: "a"},
		"in a write, with a note":    {before: "write:a,open:a", handler: "write:note", want: "a"},
		"a handler saves":            {before: "write:a", handler: "write:a"},
		"a handler rotates":          {before: "write:a", handler: "write:b delete:a"},
		"a handler cleans up":        {before: "write:a write:b,,", handler: "delete:a", want: "a"},
		"beside a young log":         {before: "open:log", handler: "write:a add:log"},
		"a log outlasts a save":      {before: "append:log,write:a,,"},
		"a step appends":             {before: "write:a append:rows,,", want: "rows"},
		"a first write, with a note": {before: "open:a,write:note,,", want: "a"},
		"its pipe breaks":            {handler: "write:a", isPiped: true, want: "a"},
		"it renames beside a pipe":   {before: "write:a", handler: "rename:a", isPiped: true},
	} {
		h, d, _ := play(c.before)
		atSignal := d.look()
		d.now += time.Millisecond
		for action := range strings.FieldsSeq(c.handler) {
			d.do(action)
		}
		h.add(atSignal, d)
		if got := h.halfWrittenAtStop(c.isPiped); got != c.want {
			t.Errorf("%s: %q is half written, want %q", name, got, c.want)
		}
	}
}

func TestFrozenTimeIsNoRest(t *testing.T) {
	h, d, _ := play("write:a,,")
	d.now += 2 * time.Second
	d.do("write:a")
	afterYield := d.look()
	afterYield.At += int64(time.Hour)
	h.add(afterYield, d)
	if h.halfWritten(nil) == "" {
		t.Error("a file counts as finished, although its program has not run since")
	}
}
