package autosave

import (
	"testing"
	"time"

	"lanjobs/task/runner/files"
)

// newDatabase is a disk on which a file counts as a database only while it has a journal.
type newDatabase struct{ *disk }

func (d newDatabase) IsOfDatabase(string) bool {
	_, hasJournal := d.stamps["new-journal"]
	return hasJournal
}

func TestUnchangedFileBecomesADatabaseByItsJournal(t *testing.T) {
	h := &history{period: time.Minute, files: map[string]*fileHistory{}}
	d := newDatabase{&disk{stamps: map[string]files.Stamp{}, content: map[string]string{}}}
	for _, step := range []struct{ action, halfWritten string }{{"open:new", "new"}, {"open:new-journal", ""}, {"delete:new-journal", "new"}} {
		d.now += time.Second
		d.do(step.action)
		h.add(d.look(), d)
		if got := h.halfWritten(nil); got != step.halfWritten {
			t.Errorf("after %s, %q is half written, and not %q", step.action, got, step.halfWritten)
		}
	}
}
