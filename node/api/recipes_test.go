package api

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"lanjobs/node/files/filestore"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/spec/recipe"
)

const report = `
name: report
params:
  data:  {type: file}
  more:  {type: folder, default: ""}
  month: {default: "01", choices: ["01", "02"]}
  out:   {type: result, default: "${LANJOBS_PARAM_DATA__STEM}-${LANJOBS_PARAM_MONTH}"}
files: [report.py]
run: x
`

// value is a text field of a form.
func value(name, text string) field { return field{name, "", text} }

// postValues submits a form whose text fields have no filename, as a browser sends them.
func (c *cluster) postValues(fields ...field) (task.JobID, *task.Spec) {
	c.t.Helper()
	var r apitype.SubmitReply
	c.ask("POST", "/v1/jobs", strings.ReplaceAll(formOf(fields...), `; filename=""`, ""), "Content-Type", testFormType).ok(&r)
	return r.ID, &c.state.Jobs.Get(r.ID).Spec.Spec
}

func sentFilesOf(spec *task.Spec) string {
	return strings.Join(task.Map(spec.Files, func(f task.File) string { return f.Name + ":" + string(f.Data) }), " ")
}

func TestRecipesAreListedWithTheirParameters(t *testing.T) {
	c := newCluster(t)
	var list apitype.List[apitype.RecipeView]
	c.ask("GET", "/v1/recipes", "").ok(&list)
	if got := task.Map(list.Items, func(r apitype.RecipeView) string { return r.Name }); len(got) == 0 || !slices.Equal(got, recipe.Names()) {
		t.Fatalf("%q", got)
	}
	var film apitype.RecipeView
	if c.ask("GET", "/v1/recipes/film", "").ok(&film); film.Params[0].Type != task.ParamFile || !film.Params[0].Required {
		t.Errorf("%+v", film)
	}
	c.ask("GET", "/v1/recipes/flim", "").problem(404, "not_found", "film")
	c.withStore(1 << 30)
	if _, spec := c.postValues(value("recipe", "film"), field{"param." + film.Params[0].Name, "a b.mkv", "x"}); spec.Params[0].Value != "_params/a b.mkv" {
		t.Errorf("%+v", spec.Params)
	}
}

func TestAnEarlierJobRunsAgainWithOtherValues(t *testing.T) {
	c := newCluster(t)
	c.withStore(1 << 30)
	id, first := c.postValues(field{"job", "job.yaml", report}, field{"file", "report.py", "own"}, field{"param.data", "a.csv", "a"}, value("param.month", "02"),
		field{"param.more", "in/x", "x"}, field{"param.more", "in/.DS_Store", ""})
	if got := sentFilesOf(first); got != "_params/a.csv:a _params/in/x:x report.py:own" {
		t.Fatal(got)
	}
	var v apitype.RecipeView
	if c.ask("GET", "/v1/jobs/"+string(id)+"/params", "").ok(&v); len(v.Params) != 4 || task.ShowParams(v.Values) != "data=a.csv more=in month=02 out=a-02" {
		t.Errorf("%+v", v)
	}
	for want, fields := range map[string][]field{
		"data=a.csv more=in month=02 out=a-02 | _params/a.csv:a _params/in/x:x report.py:own":              nil,
		"data=a.csv month=01 out=a-01 | _params/a.csv:a report.py:own":                                     {value("param.month", ""), value("param.more", "")},
		"data=a.csv more=in month=02 out=a-02 | _params/a.csv:a _params/in/x:x report.py:new":              {{"file", "report.py", "new"}},
		"data=report.py more=in month=02 out=report-02 | _params/in/x:x _params/report.py:b report.py:own": {{"param.data", "report.py", "b"}},
	} {
		if _, spec := c.postValues(append(fields, value("from", string(id)))...); task.ShowParams(spec.Params)+" | "+sentFilesOf(spec) != want {
			t.Errorf("got  %s | %s\nwant %s", task.ShowParams(spec.Params), sentFilesOf(spec), want)
		}
	}
}

func TestAnEarlierJobNeedsItsStoredFiles(t *testing.T) {
	c := newCluster(t)
	c.withStore(1 << 30)
	large := strings.Repeat("m", task.MaxFilesBytes+1)
	id, _ := c.postValues(field{"job", "job.yaml", report}, field{"file", "report.py", ""}, field{"param.data", "a.csv", large})
	body := `{"from": "` + string(id) + `", "params": {"month": "02"}}`
	var r apitype.SubmitReply
	if c.ask("POST", "/v1/jobs", body).ok(&r); c.state.Jobs.Get(r.ID).Spec.Files[0].Sum != filestore.SumOfText(large) {
		t.Errorf("%+v", c.state.Jobs.Get(r.ID).Spec.Files)
	}
	c.withStore(1 << 30) // an empty one
	c.ask("POST", "/v1/jobs", body).problem(409, "conflict", "a.csv")
}

func TestWrongValuesAreRefusedByTheirFields(t *testing.T) {
	own := filepath.ToSlash(filepath.Join(t.TempDir(), "own.txt"))
	if err := os.WriteFile(own, []byte("private\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	c := newCluster(t)
	stored := c.withStore(1 << 30)
	data := field{"param.data", "a.csv", strings.Repeat("m", task.MaxFilesBytes+1)}
	for words, fields := range map[string][]field{
		"not among the posted files": {value("param.data", own)},
		"not among the choices":      {data, value("param.month", "13")},
		"no parameter":               {data, value("param.mnoth", "01")},
		"takes one file":             {data, {"param.data", "b.csv", ""}},
		"takes no file":              {data, {"param.month", "m", "01"}},
		"takes a folder":             {data, {"param.more", "x", ""}},
		"twice":                      {data, value("param.data", "a.csv")},
		"cannot be used together":    {data, value("recipe", "film")},
	} {
		p := c.post("", append(fields, field{"job", "job.yaml", report}, field{"file", "report.py", ""})...).problem(400, "invalid", words)
		if len(p.Diagnostics) > 0 && !strings.HasPrefix(p.Diagnostics[0].Path, task.ParamField) {
			t.Errorf("%s: %+v", words, p.Diagnostics)
		}
	}
	if len(stored()) > 0 || c.state.Jobs.NextSeq() > 0 {
		t.Errorf("stored %d files and %d jobs", len(stored()), c.state.Jobs.NextSeq())
	}
}

func TestValuesInJSON(t *testing.T) {
	l := newCluster(t)
	f := follower(t, l)
	const job = `{"name": "j", "run": "x", "params": {"n": {"type": "number"}, "on": {"type": "boolean"}}}`
	for _, file := range []string{job, `"name: j\nrun: x\nparams: {n: {type: number}, on: {type: boolean}}"`} {
		var r apitype.SubmitReply
		var j apitype.JobView
		f.ask("POST", "/v1/jobs", `{"job": `+file+`, "params": {"n": 1.10, "on": true}}`).ok(&r)
		if f.ask("GET", "/v1/jobs/"+string(r.ID), "").ok(&j); task.ShowParams(j.Params) != "n=1.10 on=true" {
			t.Errorf("%+v", j.Params)
		}
		f.ask("POST", "/v1/jobs", `{"from": "j", "params": {"n": 2}}`).ok(nil)
	}
	f.ask("POST", "/v1/jobs", `{"job": `+job+`, "params": {"n": [1]}}`).problem(400, "invalid", "n")
	f.ask("POST", "/v1/jobs", `{"job": `+job+`, "values": {}}`).problem(400, "invalid", "values")
	f.ask("POST", "/v1/jobs", job).problem(400, "invalid", "n is missing")
	f.ask("POST", "/v1/jobs", `{"from": "none"}`).problem(404, "not_found", "none")
}

func TestRecipeVideoTakesAPostedFolder(t *testing.T) {
	c := newCluster(t)
	c.withStore(1 << 30)
	const hour = "\x1a\x45\xdf\xa3\x44\x89\x88\x41\x4b\x77\x40" // the header of an MKV file
	photo := field{"param.input", "V/a.jpg", "p"}
	_, spec := c.postValues(value("recipe", "video"), photo, field{"param.input", "V/sub/a.mov", "x"}, field{"param.input", "V/long.mkv", hour})
	if st := spec.Stages[len(spec.Stages)-1]; len(spec.Stages) != 4 || st.Shards != 1 || st.ItemFiles[0].Sum != filestore.SumOfText("x") || st.Results[0] != "V-small/**" {
		t.Errorf("%+v", spec.Stages)
	}
	c.post("", value("recipe", "video"), photo).problem(400, "invalid", "has no videos")
}

func TestAnEarlierJobWithAKeyDoesNotRunAgain(t *testing.T) {
	c := newCluster(t)
	c.withStore(1 << 30)
	first, _ := c.postValues(jobField("idempotency_key: november\n"))
	if again, _ := c.postValues(value("from", string(first))); again != first {
		t.Errorf("%s runs again as %s", first, again)
	}
}

func TestAFolderOfVideosRunsAgain(t *testing.T) {
	c := newCluster(t)
	c.withStore(1 << 30)
	id, first := c.postValues(value("recipe", "video"), field{"param.input", "Trip/a.mov", "a"}, field{"param.input", "Trip/b/b.mov", "b"}, value("param.crf", "30"))
	_, again := c.postValues(value("from", string(id)), value("param.output", "Tiny"), value("param.resolution", ""))
	sameFiles := slices.Equal(task.Sums(again.AllFiles()), task.Sums(first.AllFiles())) && len(again.AllFiles()) == 2
	if values := task.ShowParams(again.Params); !sameFiles || !strings.Contains(values, "crf=30") || again.Stages[0].Results[0] != "Tiny/**" {
		t.Errorf("got %v with %s and the results %q, want both videos, crf=30 and Tiny/**", again.AllFiles(), values, again.Stages[0].Results)
	}
	from := `{"from": "` + string(id) + `", "params": `
	c.ask("POST", "/v1/jobs", from+`{"exclude": "b"}}`).problem(400, "invalid", "send the folder again")
	c.withStore(1 << 30) // an empty one
	if p := c.ask("POST", "/v1/jobs", from+`{"crf": 20}}`).problem(409, "conflict", "Trip/a.mov, Trip/b/b.mov"); p.Diagnostics[0].Path != "param.input" {
		t.Errorf("got %+v, want an error at param.input", p.Diagnostics)
	}

	library, _ := recipe.NewLibrary("Trip", map[string]string{}, nil)
	offered := library.Job([]recipe.Video{{Name: "Trip/a.mov", Mode: 0o644, Size: 5}}) // as lanjobs run submits it
	offered.Home.Node = "n1"
	offered.Home.Offer = "o1"
	unsent := c.submitSpec(offered)
	c.ask("POST", "/v1/jobs", `{"from": "`+string(unsent)+`", "params": {"crf": 20}}`).problem(400, "invalid", "has not stored the videos")
}
