package jobfile

import (
	"io/fs"
	"strings"
	"testing"
	"testing/fstest"

	"lanjobs/task"
	"lanjobs/task/spec/adopt/adopttest"
)

var withTable = Options{Dir: "/job", FS: func(string) fs.FS {
	return fstest.MapFS{"p.csv": {Data: []byte("lr;name\n1;a b\n2;\n")}, "short.csv": {Data: []byte("a,b\n1\n")},
		"quote.csv": {Data: []byte(`name` + "\n" + `"5"" disk"`)}, "frames.sh": {Data: []byte("seq $LANJOBS_RANGE_LAST")}}
}}

func TestShardsOfATable(t *testing.T) {
	spec, diags := Load("job.yaml", []byte("name: a\nshards: {csv: p.csv}\nshard_key: ${LANJOBS_ITEM_LR}\nresults: ['${LANJOBS_ITEM_LR}.txt']\nrun: x $LANJOBS_ITEM_NAME"), withTable)
	if len(diags) > 0 {
		t.Fatal(diags)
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
		if _, diags := Load("job.yaml", []byte("name: a\n"+text), withTable); len(diags) != 1 || !strings.Contains(diags[0].Message+diags[0].Suggestion, want) {
			t.Errorf("%s: %+v", text, diags)
		}
	}
}

func TestAJobThatNamesANewVariableNeedsItsLevel(t *testing.T) {
	for text, want := range map[string]int{
		"run: seq $LANJOBS_RANGE_END":           task.FirstLevel,
		"run: seq $LANJOBS_RANGE_LAST":          4,
		"run: sh frames.sh\nfiles: [frames.sh]": 4,
	} {
		spec, diags := Load("job.yaml", []byte("name: a\nshards: {range: 1-40, size: 10}\n"+text), withTable)
		if len(diags) > 0 || adopttest.Old(spec).Newest().Level != want {
			t.Errorf("%s: %v, %+v", text, diags, spec)
		}
	}
}

func TestATableWithoutAHeaderLosesNoRowInSilence(t *testing.T) {
	for _, c := range []struct {
		keys, run, says string
		shards          int
	}{
		{"", "./x", "line 1 (file, n) may be a header or data", 0},
		{"", "x $LANJOBS_ITEM", "add header: false", 0},
		{"", "x\nfiles: ['{1}']", "add header: true", 0},
		{", weights: 2", "x", "add header: true", 0},
		{"", "x\nfiles: ['{file}']", "", 2},
		{", weights: n", "x", "", 2},
		{"", "x $LANJOBS_ITEM_N", "", 2},
		{", header: true", "x", "", 2},
		{", header: false", "x $LANJOBS_ITEM_2", "", 3},
		{", header: false, colsep: ';'", "x", "no line has a semicolon", 3},
		{"", "x $LANJOBS_ITEM_2", "shards.header: false", 0},
		{", colsep: ',|;'", "x", "regular expression", 0},
	} {
		spec, text := said("shards: {csv: t.csv"+c.keys+"}\nrun: "+c.run, withFiles("t.csv", "a/clip.mov", "b/clip.mov"))
		if (spec == nil) != (c.shards == 0) || spec != nil && spec.Stages[0].Shards != c.shards || !strings.Contains(text, c.says) || c.says == "" && text != "" {
			t.Errorf("%+v: %s", c, text)
		}
	}
}

func TestAStageGetsThePartsOfCellsThatItNames(t *testing.T) {
	spec, text := said("shards: {csv: t.csv}\nrun: x $LANJOBS_ITEM_FILE__STEM\nshard_key: ${LANJOBS_ITEM_FILE__DIR}\nresults: ['${LANJOBS_ITEM_FILE__ROOT}.mp4']", withFiles("t.csv"))
	if spec == nil {
		t.Fatal(text)
	}
	st := &spec.Stages[0]
	values := task.Map(st.RowVars(st.Items[1], "/"), func(kv task.KV) string { return kv.Value })
	if got := strings.Join(values, " "); got != "b/clip.mov 1 b b/clip clip" || adopttest.Old(spec).Newest().Level != 6 {
		t.Errorf("variables %s, level %d", got, adopttest.Old(spec).Newest().Level)
	}
}

func TestTheLinesOfAnOutputCanHaveColumns(t *testing.T) {
	load := func(second string) (*task.Spec, []task.Diagnostic) {
		return Load("job.yaml", []byte("name: a\nstages:\n- {name: plan, run: x}\n- {name: work, "+second+"}"), withTable)
	}
	spec, diags := load("shards: {from: plan.rows, columns: [start, title]}, run: x $LANJOBS_ITEM_TITLE")
	if len(diags) > 0 || adopttest.Old(spec).Newest().Level != 6 {
		t.Fatal(diags, spec)
	}
	if title, _ := task.Lookup(spec.Stages[1].ItemVars(`7,"a, b"`, "/"))("LANJOBS_ITEM_TITLE"); title != "a, b" {
		t.Errorf("title %q", title)
	}
	for second, want := range map[string]string{
		"shards: {from: plan.rows, columns: [start]}, run: x $LANJOBS_ITEM_STRAT": "LANJOBS_ITEM_START",
		"shards: {from: plan.rows, columns: [a, a]}, run: x":                      "a name of its own",
		"shards: {from: plan.rows, columns: []}, run: x":                          "is empty",
		"shards: {csv: p.csv, columns: [a, b]}, run: x":                           "no effect",
	} {
		if _, diags := load(second); len(diags) != 1 || !strings.Contains(diags[0].Message+diags[0].Suggestion, want) {
			t.Errorf("%s: %+v", second, diags)
		}
	}
}

func TestWeightsFromAColumn(t *testing.T) {
	for _, c := range []struct{ shards, set, message string }{
		{"csv: p.csv, weights: lr", "", ""},
		{"csv: p.csv, weights: LR", "", ""},
		{"csv: p.csv, header: true, weights: 1", "", ""},
		{"csv: p.csv", "lr", ""},
		{"csv: p.csv, weights: cost", "", "no such column"},
		{"csv: p.csv, weights: name", "", `row 1 has "a b"`},
		{"csv: p.csv, weights: lr, size: 2", "", "remove size"},
		{"count: 2, weights: lr", "", "no columns"},
		{"csv: gone.csv, weights: lr", "", "gone.csv"},
	} {
		o := withTable
		if c.set != "" {
			o.Set = map[string]string{"shards.weights": c.set}
		}
		spec, diags := Load("job.yaml", []byte("name: a\nrun: lanjobs task next\nshards: {"+c.shards+"}"), o)
		switch {
		case c.message == "" && (spec == nil || spec.Stages[0].WeightColumn != "lr" || adopttest.Old(spec).Newest().Level != 7):
			t.Errorf("%v: %+v, %v", c, spec, diags)
		case c.message != "" && (len(diags) != 1 || !strings.Contains(diags[0].Message, c.message)):
			t.Errorf("%v: %v", c, diags)
		}
	}
}
