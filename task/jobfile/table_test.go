package jobfile

import (
	"io/fs"
	"strings"
	"testing"
	"testing/fstest"

	"lanjobs/task"
)

var withTable = Options{Dir: "/job", FS: func(string) fs.FS {
	return fstest.MapFS{"p.csv": {Data: []byte("lr;name\n1;a b\n2;\n")}, "short.csv": {Data: []byte("a,b\n1\n")},
		"quote.csv": {Data: []byte(`name` + "\n" + `"5"" disk"`)}, "frames.sh": {Data: []byte("seq $LANJOBS_RANGE_LAST")}}
}}

func TestShardsOfATable(t *testing.T) {
	spec, faults := Load("job.yaml", []byte("name: a\nshards: {csv: p.csv}\nshard_key: ${LANJOBS_ITEM_LR}\nresults: ['${LANJOBS_ITEM_LR}.txt']\nrun: x $LANJOBS_ITEM_NAME"), withTable)
	if len(faults) > 0 {
		t.Fatal(faults)
	}
	st := &spec.Stages[0]
	name, _ := task.Lookup(st.ItemVars(st.Items[0], "/"))("LANJOBS_ITEM_NAME")
	if key := task.ExpandShardKey(st.ShardKey, nil, st.RowVars(st.Items[1], "/")...); st.Shards != 2 || name != "a b" || key != "2" {
		t.Errorf("name %q, key %q of %+v", name, key, st)
	}
	for text, want := range map[string]string{
		"shards: {csv: p.csv}\nrun: x $LANJOBS_ITEM_LRR":                                  "LANJOBS_ITEM_LR",
		"shards: {csv: p.csv}\ncommand: [x, '${LANJOBS_ITEM_STEM}']":                      "no such column",
		"shards: {csv: p.csv}\nrun: x\nshard_key: ${LANJOBS_ITEM_X}":                      "no such column",
		"shards: {csv: p.csv}\nrun: x\nresults: ['${LANJOBS_ITEM_X}']":                    "column",
		"shards: {csv: short.csv}\nrun: x":                                                "line 2",
		"shards: {csv: p.csv}\nrun: x\nschedule: {every: 1h}":                             "read once",
		"shards: {csv: quote.csv}\ncommand: [python3, -c, 'x(\"${LANJOBS_ITEM_NAME}\")']": "program text",
	} {
		if _, faults := Load("job.yaml", []byte("name: a\n"+text), withTable); len(faults) != 1 || !strings.Contains(faults[0].Message+faults[0].Suggestion, want) {
			t.Errorf("%s: %+v", text, faults)
		}
	}
}

func TestAJobThatNamesANewVariableNeedsItsLevel(t *testing.T) {
	for text, want := range map[string]int{
		"run: seq $LANJOBS_RANGE_END":           task.FirstLevel,
		"run: seq $LANJOBS_RANGE_LAST":          4,
		"run: sh frames.sh\nfiles: [frames.sh]": 4,
	} {
		spec, faults := Load("job.yaml", []byte("name: a\nshards: {range: 1-40, size: 10}\n"+text), withTable)
		if len(faults) > 0 || spec.Newest().Level != want {
			t.Errorf("%s: %v, %+v", text, faults, spec)
		}
	}
}
