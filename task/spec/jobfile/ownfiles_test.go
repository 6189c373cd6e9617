package jobfile

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/spec/adopt/adopttest"
	"lanjobs/task/spec/itemlist"
)

// withSamples returns options for a folder of samples, and a table with the columns id and "Read 1". Semicolons divide its rows.
func withSamples(t *testing.T, rows string) Options {
	o := withFiles("a.fq", "a.srt", "b.fq", "b c.fq", "*.fq", "x[1].fq", "x1.fq", "{a,b}.fq", "{id}.txt", "a.txt", "0.in", "1.in",
		"data/a/1.fq", "data/a/2.fq", "data/a/log", "data/b/1.fq", "data/x[1]/1.fq", "{old}/a.fq")
	table, err := itemlist.ReadTable(strings.NewReader("id,Read 1\n"+strings.ReplaceAll(rows, ";", "\n")), itemlist.TableOptions{})
	if err != nil {
		t.Fatal(err)
	}
	o.List = table
	return o
}

const ofTable = "run: x\nshards: {csv: t.csv, header: true}\nfiles: "

// filesByPosition describes what each item gets alone, and then what all get.
func filesByPosition(spec *task.Spec) string {
	var all []string
	st := &spec.Stages[0]
	for position := range st.Positions() {
		all = append(all, fileNames(st.FilesAt(position)))
	}
	return strings.Join(all, "; ") + " | " + fileNames(spec.Files)
}

func TestEachRowGetsItsOwnFiles(t *testing.T) {
	for _, c := range []struct{ files, rows, want, note string }{
		{`"{Read 1}"`, "a,a.fq;b,./b.fq;c,a.fq", "a.fq; b.fq; a.fq | ", ""},
		{`"{read_1}", "{2}", "${LANJOBS_ITEM_READ_1}"`, "a,a.fq", "a.fq | ", ""},
		{`"{read_1.}.srt", a.txt`, "a,a.fq", "a.srt | a.txt", ""},
		{`"{read_1}"`, `a,*.fq;b,x[1].fq;c,b c.fq;d,"{a,b}.fq"`, "*.fq; x[1].fq; b c.fq; {a,b}.fq | ", ""},
		{`"data/{id}/*.fq"`, "a,;x[1],", "data/a/1.fq data/a/2.fq; data/x[1]/1.fq | ", ""},
		{`"{read_1}"`, "a,data/b/;b,data/x[1]", "data/b/1.fq; data/x[1]/1.fq | ", ""},
		{`"{id}.{fq,srt}"`, "a,;b,", "a.fq a.srt; b.fq | ", ""},
		{`"data/{read_1}", "{read_1//}/a.srt"`, "a,;b,b", "; a.srt data/b/1.fq | ", "1 row with an empty cell"},
		{`"{#}.in"`, "a,;b,", "0.in; 1.in | ", ""},
		{`"{old}/{id}.fq"`, "a,", "{old}/a.fq | ", ""},
		{`"{id}.txt"`, "a,", " | {id}.txt", ""},
		{`"{a,0}.{srt,in}"`, "a,", " | 0.in a.srt", ""},
		{`"{id}.fq", a.fq`, "a,;b,", "; b.fq | a.fq", ""},
		{`"{id}.fq", a.fq`, "a,", " | a.fq", "all tasks get"},
	} {
		spec, notes := said(ofTable+"["+c.files+"]", withSamples(t, c.rows))
		if spec == nil {
			t.Errorf("%s: %s", c.files, notes)
			continue
		}
		if got := filesByPosition(spec); got != c.want || !strings.Contains(notes, c.note) {
			t.Errorf("%s: got %q with the notes %q, want %q", c.files, got, notes, c.want)
		}
		if needs9 := adopttest.Old(spec).Newest().Level == 9; needs9 != (strings.Trim(c.want[:strings.Index(c.want, "|")], "; ") != "") {
			t.Errorf("%s needs %+v", c.files, adopttest.Old(spec).Newest())
		}
	}
}

func TestPlaceholdersInFilesForOtherLists(t *testing.T) {
	for keys, want := range map[string]string{
		`shards: {files: [a.fq]}, files: ["{.}.srt", "{}"]`:         "a.fq a.srt | ",
		`shards: {items: [a, b], size: 2}, files: ["{+}.fq"]`:       "a.fq; b.fq | ",
		`shards: {items: [data/b/x]}, files: ["{//}"]`:              "data/b/1.fq | ",
		`shards: {items: [a]}, files: ["${LANJOBS_ITEM_STEM}.srt"]`: "a.srt | ",
		`shards: 2, files: ["{#}.in"]`:                              "0.in; 1.in | ",
	} {
		o := withSamples(t, "a,")
		o.List = nil
		spec, diags := said("run: x\n"+strings.Replace(keys, ", files", "\nfiles", 1), o)
		if spec == nil || filesByPosition(spec) != want {
			t.Errorf("%s: want %q. %s", keys, want, diags)
		}
	}
}

func TestAPlaceholderInFilesThatCannotWorkIsRefused(t *testing.T) {
	const inStage = "stages: [{name: one, run: x, shards: {csv: t.csv}}, {name: two, run: x, shards: {from: one.n}"
	for _, c := range []struct{ text, rows, want string }{
		{ofTable + `["{id}.fq"]`, "a,;k,;m,;k,", `no file for "k.fq", "m.fq"`},
		{ofTable + `["{id}.fq"]`, "?,", `no file for "?.fq"`},
		{ofTable + `["{read_1}"]`, "a,/a.fq", `"/a.fq", but only a relative path`},
		{ofTable + `["data/{read_1}"]`, "a,../a.fq", `"data/../a.fq", but only a relative path`},
		{ofTable + `["{raed 1}"]`, "a,a.fq", "{Read 1}?"},
		{ofTable + `["{sample}/{id}.fq"]`, "a,a.fq", "no such column"},
		{ofTable + `["${LANJOBS_ITEM_SAMPLE}"]`, "a,a.fq", "{id} {read_1}"},
		{ofTable + `["{.}.srt"]`, "a,a.fq", "a row has columns"},
		{ofTable + `["{id}.fq"]` + "\nworkdir: /mnt", "a,", "workdir"},
		{"run: x\n" + `files: ["{}"]`, "a,", "there is no list"},
		{"run: x\nshards: {items: [a]}\n" + `files: ["{id}"]`, "a,", "there is no table"},
		{"run: x\nshards: {items: [a], size: 2}\n" + `files: ["{#}.in"]`, "a,", "not fixed"},
		{inStage + `, files: ["{}"]}]`, "a,", "not known when"},
		{inStage + "}]\n" + `files: ["{}"]`, "a,", "the top level"},
	} {
		if spec, diags := said(c.text, withSamples(t, c.rows)); spec != nil || !strings.Contains(diags, c.want) || strings.Count(diags, "job.yaml:") != 1 {
			t.Errorf("%s: want one error with %q, got: %s", c.text, c.want, diags)
		}
	}
}

func TestTheHeadingOfAStoredTableIsStillAPlaceholder(t *testing.T) {
	o := withSamples(t, "a,a.fq")
	o.List.Headings = o.List.Columns
	if spec, diags := said(ofTable+`["{Read 1}"]`, o); spec == nil || filesByPosition(spec) != "a.fq | " {
		t.Error(diags)
	}
}

func TestRowsWithTheSameCellShareAMatch(t *testing.T) {
	spec, diags := said(ofTable+`["data/{id}"]`, withSamples(t, strings.Repeat("a,;b,;", 500)))
	if spec == nil {
		t.Fatal(diags)
	}
	if own := spec.Stages[0].OwnFiles; len(own.Files) != 4 || fmt.Sprint(own.Patterns[0].Matches) != "[[0 1 2] [3]]" {
		t.Errorf("%+v", own)
	}
}

func TestASurveyGivesTheFilesOfAnyRow(t *testing.T) {
	o := withSamples(t, StandIn+","+StandIn)
	o.Survey = &Survey{}
	if spec, diags := said(ofTable+`["data/{id}/*.fq", "{read_1}"]`, o); spec == nil || spec.Stages[0].HasOwnFiles() {
		t.Fatal(spec, diags)
	}
	if got, err := o.Survey.OwnFiles("b,a.fq"); err != nil || !slices.Equal(slices.Sorted(slices.Values(slices.Concat(got...))), []string{"a.fq", "data/b/1.fq"}) {
		t.Error(got, err)
	}
	if _, err := o.Survey.OwnFiles("b,gone.fq"); err == nil || !strings.Contains(err.Error(), "gone.fq") {
		t.Error(err)
	}
}

func TestStoredTableWithoutHeadingsDoesNotGuessBetweenColumns(t *testing.T) {
	for _, c := range []struct{ columns, pattern, want string }{
		{"1 2", "{文件2}", "b.fq | "},
		{"id read_1", "{Read 1}", "b.fq | "},
		{"1 1_2", "{文件1}", ""}, // as from 样本,文件1 or from 文件1,目录1
	} {
		o := withSamples(t, "a.fq,b.fq")
		o.List = itemlist.Of(&task.StageSpec{Items: o.List.Items, Columns: strings.Fields(c.columns)})
		spec, diags := said(ofTable+`["`+c.pattern+`"]`, o)
		got := ""
		if spec != nil {
			got = filesByPosition(spec)
		}
		if got != c.want {
			t.Errorf("%s with the columns %s sends %q, want %q. %s", c.pattern, c.columns, got, c.want, diags)
		}
	}
}

func TestUnknownWeightColumnIsAnsweredWithTheHeadings(t *testing.T) {
	table, err := itemlist.ReadTable(strings.NewReader("样本,权重1\na,5\n"), itemlist.TableOptions{})
	if err != nil {
		t.Fatal(err)
	}
	o := withFiles()
	o.List = table
	if _, diags := said("run: x\nshards: {csv: t.csv, weights: 权重}", o); !strings.Contains(diags, "样本, 权重1") {
		t.Errorf("got %s", diags)
	}
}
