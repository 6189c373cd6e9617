package transfer

import (
	"os"
	"strings"
	"testing"
	"testing/fstest"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

func TestOldReportsAreThoseThatATaskWouldHaveWritten(t *testing.T) {
	dir := t.TempDir()
	files := fstest.MapFS{"a.xml": {}, "b.xml": {}, "other.xml": {}, "pom.xml": {}, "0.log": {}, "1.log": {}, "b-1.png": {},
		"junit/a.xml": {}, "junit/b.xml": {}, "junit/deleted.xml": {}}
	if err := os.CopyFS(dir, files); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		pattern string
		size    int
		written []string // by each shard
		want    string
	}{
		{"${LANJOBS_ITEM_STEM}.xml", 0, []string{"a.xml", "b.xml"}, ""},
		{"${LANJOBS_ITEM_STEM}.xml", 0, []string{"a.xml"}, "b.xml"},
		{"${LANJOBS_ITEM_STEM}.xml", 2, []string{"b.xml"}, "a.xml"},
		{"junit/${LANJOBS_ITEM_STEM}.xml", 0, []string{"junit/a.xml", "junit/b.xml"}, "junit/deleted.xml"},
		{"${LANJOBS_ITEM_STEM}-*.png", 0, nil, "b-1.png"},
		{"${LANJOBS_SHARD}.log", 0, []string{"0.log"}, "1.log"},
		{"${LANJOBS_NODE}.log", 0, []string{"0.log"}, "1.log"},
		{"*.xml", 0, []string{"a.xml", "b.xml"}, ""},
		{"*.xml", 0, []string{"a.xml"}, "b.xml other.xml"},
		{"missing.xml", 0, nil, ""},
	} {
		st := task.StageSpec{Name: "main", Items: []string{"in/a.t", "in/b.t"}, Size: c.size, Reports: []string{c.pattern}, NamedFiles: []string{"pom.xml"}}
		r := &Results{Into: dir, Sources: SourcesForSync(nil, &task.Spec{Stages: []task.StageSpec{st}}, dir)}
		job := &apitype.JobView{Stages: []apitype.StageView{{Shards: apitype.Counts{Total: 2}}}}
		var list []apitype.ResultView
		for shard, name := range c.written {
			list = append(list, apitype.ResultView{Name: name, Stage: "main", Shard: shard, Report: true})
		}
		if got := strings.Join(r.staleReports(job, list), " "); got != c.want {
			t.Errorf("%s, after the shards wrote %q: the old reports are %q, want %q", c.pattern, c.written, got, c.want)
		}
	}
}
