package jobfile

import (
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"lanjobs/task"
	"lanjobs/task/spec/itemlist"
)

// A typed command shows only the message of an error, and not its suggestion.
func TestTypedJobThatIsTooLargeIsToldAWayOut(t *testing.T) {
	disk := fstest.MapFS{}
	for i := range task.MaxFiles + 1 {
		disk[fmt.Sprint("in/", i)] = &fstest.MapFile{}
	}
	long := &itemlist.List{Items: slices.Repeat([]string{strings.Repeat("&", 100<<10)}, 60)}
	for _, c := range []struct {
		job  string
		list *itemlist.List
		want string
	}{
		{"files: [in]", nil, "one archive"},
		{"shards: {files: ['in/*']}", nil, "limit, split the list"},
		{"shards: {files: ['in/*']}\nresults: ['*.out']", nil, "add --sync"},
		{"shards: 20001\nresults: ['*.out']", nil, "split the tasks"},
		{"shards: {items: [in]}\nfiles: ['{}']", nil, "send archives"},
		{"shards: {lines: list}", long, "counted as JSON"},
	} {
		o := Options{Dir: "/project", List: c.list, FromFlags: true, FS: func(string) fs.FS { return disk }}
		_, diags := LoadJob("run", []byte("name: a\nrun: x\n"+c.job), o)
		if len(diags) == 0 || !strings.Contains(diags[0].Message, c.want) {
			t.Errorf("%s: got %.400v, want %q", c.job, diags, c.want)
		}
	}
}
