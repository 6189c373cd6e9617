package jobfile

import (
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"lanjobs/task"
	"lanjobs/task/spec/adopt/adopttest"
	"lanjobs/task/spec/glob"
	"lanjobs/task/text/duration"
)

// awkward has the characters that shells, patterns, YAML and lanjobs itself give a meaning.
const awkward = "-a 'b' \"c\" $(d) ${LANJOBS_PARAM_N} ${LANJOBS_SHARD} {e,f} [g]*?%h%=\\i\n#j: k"

// machine is the disk of a person who gives values. The job file is in /job, and the person in /home.
var machine = fstest.MapFS{
	"job/own.py": {}, "job/default.cfg": {},
	"home/a.csv": {Data: []byte("a")}, "home/list.txt": {Data: []byte("x\ny\n")}, "home/big.mkv": {Data: make([]byte, task.MaxFilesBytes+1)},
	"home/tex/1.png": {}, "home/tex/sub/2.png": {}, "home/tex/.cache/x": {}, "home/empty": {Mode: fs.ModeDir},
	"home/" + awkward + "/" + awkward: {}, "home/" + awkward + "/other": {},
	"usb/a.csv": {Data: []byte("usb")},
}

func withValues(pairs ...string) Options {
	o := Options{Dir: "/job", ValuesDir: "/home", Values: map[string]string{},
		FS: func(dir string) fs.FS { sub, _ := fs.Sub(machine, path.Clean("./"+dir)); return sub },
		Resolve: func(dir, value string) (string, string, error) {
			if !path.IsAbs(value) {
				value = path.Join(dir, value)
			}
			return "/", value[1:], nil
		}}
	for _, pair := range pairs {
		name, value, _ := strings.Cut(pair, "=")
		o.Values[name] = value
	}
	return o
}

func specWith(t *testing.T, text string, o Options) *task.Spec {
	t.Helper()
	spec, diags := Load("job.yaml", []byte("name: job\n"+text), o)
	if spec == nil {
		t.Fatal(Render("job.yaml", diags))
	}
	return spec
}

func diagnosticsWith(text string, o Options) string {
	_, diags := Load("job.yaml", []byte("name: job\n"+text), o)
	return strings.Join(task.Map(diags, func(d task.Diagnostic) string { return d.Path + ": " + d.Message + "; " + d.Suggestion }), "\n")
}

func variablesOfJob(spec *task.Spec) string {
	return strings.Join(task.Map(task.ParamVars(spec.Params), func(kv task.KV) string { return strings.TrimPrefix(kv.Name, task.ParamPrefix) + "=" + kv.Value }), " ")
}

func namesOf(files []task.File) string {
	return strings.Join(task.Map(files, func(f task.File) string { return f.Name }), " ")
}

func TestValuesOfEachType(t *testing.T) {
	for _, c := range []struct{ keys, value, want string }{
		{"", "010", "P=010"},
		{"type: number", "-0.5", "P=-0.5"},
		{"type: integer, min: -1, max: 3", "3", "P=3"},
		{"type: boolean", "True", "P=true"},
		{"type: duration, min: 1s", "1m30s", "P=1m30s P__SECONDS=90"},
		{"type: range", "7", "P=7-7 P__START=7 P__LAST=7"},
		{"type: range, choices: [1-2, 7]", "7-7", "P=7-7 P__START=7 P__LAST=7"},
		{"type: result", "./out//a.b.pdf", "P=out/a.b.pdf P__NAME=a.b.pdf P__STEM=a.b P__EXT=.pdf"},
		{"type: result", "-x", "P=./-x P__NAME=-x P__STEM=-x P__EXT="},
		{"type: result", ".rc", "P=.rc P__NAME=.rc P__STEM=.rc P__EXT="},
		{"type: file", "../usb/a.csv", "P=_params/a.csv P__NAME=a.csv P__STEM=a P__EXT=.csv"},
		{"type: duration, default: ''", "", "P= P__SECONDS="},
		{"default: x", "", "P="},
	} {
		if got := variablesOfJob(specWith(t, "run: x\nparams: {p: {"+c.keys+"}}", withValues("p="+c.value))); got != c.want {
			t.Errorf("{%s} with %q: %s, want %s", c.keys, c.value, got, c.want)
		}
	}
}

func TestWrongValuesAreRefused(t *testing.T) {
	for _, c := range []struct{ keys, value, want string }{
		{"", "", "is empty"},
		{"", "a\x00", "param.p: "},
		{"", strings.Repeat("x", task.MaxParamValue+1), "longer than"},
		{"type: number, default: 1", "", "is empty"},
		{"type: number", "1,5", "not a number"},
		{"type: number", "NaN", "not a number"},
		{"type: number, max: 51", "51.5", "more than 51"},
		{"type: integer", "1.5", "not a whole number"},
		{"type: integer", "010", "leading 0"},
		{"type: boolean", "yes", "write true"},
		{"type: duration", "30", duration.Advice},
		{"type: duration, min: 1m", "59s", "less than 1m"},
		{"type: range", "9-1", "not a range"},
		{"choices: [libx264, libx265]", "libx256", "did you mean"},
		{"type: result", "../a", "outside"},
		{"type: result", "/a", "outside"},
		{"type: result", ".", "not a valid name"},
		{"type: file", "none", "does not exist"},
		{"type: file", "tex", "is a folder"},
		{"type: folder", "a.csv", "not a folder"},
		{"type: folder", "empty", "has no file"},
	} {
		if got := diagnosticsWith("run: x\nparams: {p: {"+c.keys+"}}", withValues("p="+c.value)); !strings.HasPrefix(got, "param.p: ") || !strings.Contains(got, c.want) {
			t.Errorf("{%s} with %.20q: %q, want %q", c.keys, c.value, got, c.want)
		}
	}
}

func TestAllWrongValuesAreReportedOnce(t *testing.T) {
	const job = "run: x\nparams: {input: {type: file}, crf: {type: number}, out: {type: result, default: '${LANJOBS_PARAM_INPUT__STEM}'}}"
	_, diags := Load("job.yaml", []byte("name: job\n"+job), withValues("crf=x", "cfr=1"))
	if got := task.Map(diags, func(d task.Diagnostic) string { return d.Path }); !slices.Equal(got, []string{"param.cfr", "param.input", "param.crf"}) {
		t.Errorf("%q", got)
	}
	if got := diagnosticsWith("run: x", withValues("a=1")); !strings.Contains(got, "no key params") {
		t.Errorf("a value for a file without parameters: %q", got)
	}
}

func TestWrongDeclarationsAreRefused(t *testing.T) {
	for text, want := range map[string]string{
		"params: [a]":                                                    "takes a map",
		"params: {Month: {}}":                                            "not a valid name for a parameter",
		"params: {a__b: {}}":                                             "not a valid name for a parameter",
		"params: {a: file}":                                              "a: {type: file}",
		"params: {a: 3}":                                                 "a: {default: 3}",
		"params: {a: {type: string}}":                                    `calls it "text"`,
		"params: {a: {defualt: 1}}":                                      `did you mean "default"`,
		"params: {a: {required: true}}":                                  "without a default is required",
		"params: {a: {min: 1}}":                                          "no effect",
		"params: {a: {type: number, min: 2, max: 1}}":                    "more than max",
		"params: {a: {type: number, default: x}}":                        "not a number",
		"params: {a: {type: number, choices: [x]}}":                      "not a number",
		"params: {a: {default: x, choices: [y]}}":                        "not among the choices",
		"params: {a: {default: '${LANJOBS_PARAM_B}'}, b: }":              "above it",
		"params: {a: {type: file}, b: {default: '${LANJOBS_PARAM_A}'}}":  "__NAME",
		"params: {a: {default: 1}}\ntimeout: ${LANJOBS_PARAM_AA}":        `did you mean "LANJOBS_PARAM_A"`,
		"params: {a: {default: 1}}\nenv: {X: '${LANJOBS_PARAM_A__EXT}'}": "has no value",
		"params: {a: {default: x}}\nshards: ${LANJOBS_PARAM_A}":          `shards "x" is not a whole number`,
		"x-a: &a {params: {b: }}\n<<: *a":                                "at the top level",
	} {
		if got := diagnosticsWith("run: x\n"+text, withValues()); !strings.Contains(got, want) {
			t.Errorf("%s: %q, want %q", text, got, want)
		}
	}
}

func TestValuesStayData(t *testing.T) {
	spec := specWith(t, `
params: {text: {}, n: {default: 2}, dir: {type: folder}, out: {type: result}}
x-text: &text ${LANJOBS_PARAM_TEXT}
description: *text
env: {A: *text}
stages:
  - {name: script, run: *text, setup: *text, shards: {items: [*text, "$${LANJOBS_PARAM_TEXT}"]}}
  - {name: command, command: [echo, *text], files: ["${LANJOBS_PARAM_DIR}/${LANJOBS_PARAM_TEXT}"], results: ["${LANJOBS_PARAM_OUT}"]}
  - {name: folder, run: x, files: ["${LANJOBS_PARAM_DIR}"], shards: "${LANJOBS_PARAM_N}"}
  - {name: there, run: x, workdir: "/srv/${LANJOBS_PARAM_DIR__EXT}${LANJOBS_PARAM_N}"}
`, withValues("text="+awkward, "dir="+awkward, "out="+awkward))
	const use = "${LANJOBS_PARAM_TEXT}"
	script, command, folder := spec.Stages[0], spec.Stages[1], spec.Stages[2]
	if script.Run != use || script.Setup != use || script.Env[0].Value != use || command.Command[1] != use {
		t.Errorf("a value is in program text: %+v, %q", script, command.Command)
	}
	if spec.Description != awkward || !slices.Equal(script.Items, []string{awkward, "$" + use}) || folder.Shards != 2 || spec.Stages[3].Workdir != "/srv/2" {
		t.Errorf("%q, items %q, %d shards in %s", spec.Description, script.Items, folder.Shards, spec.Stages[3].Workdir)
	}
	if file := "_params/" + awkward + "/" + awkward; namesOf(command.Files) != file || len(folder.Files) != 2 || len(spec.Files) != 0 {
		t.Errorf("files %q, %q and %q", namesOf(spec.Files), namesOf(command.Files), namesOf(folder.Files))
	}
	made := fstest.MapFS{awkward: {}, strings.Replace(awkward, "*", "x", 1): {}}
	found, err := glob.Files(made, path.Clean(command.Results[0]), new(int))
	if len(command.Results) != 1 || len(task.VarsIn(command.Results[0])) > 0 || !slices.Equal(found, []string{awkward}) {
		t.Errorf("the results %q match %q, %v", command.Results, found, err)
	}
}

func TestAValueThatWouldBecomeAProgramIsRefusedAtOnce(t *testing.T) {
	for _, job := range []string{
		`command: [python3, -c, "print('${LANJOBS_PARAM_P}')"]`,
		`command: [python3, -c, "print('${A}')"]` + "\nenv: {A: 'x${LANJOBS_PARAM_P}'}",
		`command: [cmd, /c, echo, "${LANJOBS_PARAM_P}"]`,
	} {
		specWith(t, "params: {p: }\n"+job, withValues("p=plain"))
		if got := diagnosticsWith("params: {p: }\n"+job, withValues(`p=it's "so"`)); !strings.Contains(got, "program text") {
			t.Errorf("%s: %q", job, got)
		}
	}
}

func TestAnEmptyValueLeavesOutItsKey(t *testing.T) {
	spec := specWith(t, `
params: {limit: {type: duration, default: ""}, more: {type: folder, default: ""}}
timeout: 1h
stages: [{name: a, run: x, timeout: "${LANJOBS_PARAM_LIMIT}", files: [own.py, "${LANJOBS_PARAM_MORE}/*"]}]`, withValues())
	if st := spec.Stages[0]; st.Timeout != task.Hour || namesOf(st.Files) != "own.py" {
		t.Errorf("timeout %v, files %q", st.Timeout, namesOf(st.Files))
	}
}

func TestFilesKeepTheirPlacesAndMeetNoOthers(t *testing.T) {
	const job = "run: x\nfiles: ['*']\nparams: {a: {type: file, default: default.cfg}, b: {type: file, default: ''}, dir: {type: folder, default: ''}}"
	for values, want := range map[string]string{
		"":                          "_params/default.cfg",
		"a=a.csv dir=tex":           "_params/a.csv _params/tex/1.png _params/tex/sub/2.png",
		"a=tex/sub/2.png dir=tex":   "_params/tex/1.png _params/tex/sub/2.png",
		"a=a.csv b=/usb/a.csv":      "_params/home/a.csv _params/usb/a.csv",
		"a=a.csv b=../home/./a.csv": "_params/a.csv",
	} {
		spec := specWith(t, job, withValues(strings.Fields(values)...))
		if got := namesOf(spec.Files); got != want+" default.cfg own.py" {
			t.Errorf("%s: %s", values, got)
		}
		for _, f := range spec.Files {
			if from, elsewhere := spec.Origin(f.Name); elsewhere && string(machine[from[1:]].Data) != string(f.Data) {
				t.Errorf("%s: %s has %q, and comes from %s", values, f.Name, f.Data, from)
			}
		}
	}
}

func TestAFileGoesWhereItIsNamed(t *testing.T) {
	spec := specWith(t, `
params: {photos: {type: folder}, list: {type: file}, data: {type: file}}
stages:
  - {name: a, run: x, shards: {files: ["${LANJOBS_PARAM_PHOTOS}/**"]}, setup: pip install x}
  - {name: b, run: x, shards: {lines: "${LANJOBS_PARAM_LIST}"}, setup: index "$LANJOBS_PARAM_DATA"}`, withValues("photos=tex", "list=list.txt", "data=a.csv"))
	a, b := spec.Stages[0], spec.Stages[1]
	if got := fmt.Sprint(namesOf(spec.Files), a.Items, b.Items); got != "_params/a.csv[_params/tex/1.png _params/tex/sub/2.png] [x y]" {
		t.Error(got)
	}
	vars := task.ParamVars(spec.Params)
	if a.SetupFiles == nil || len(a.SetupFiles)+len(a.ParamVarsOfSetup(vars)) > 0 || b.SetupFiles != nil || len(b.ParamVarsOfSetup(vars)) != 1 {
		t.Errorf("the setups get the files %q and %q, and the variables %q and %q", a.SetupFiles, b.SetupFiles, a.ParamVarsOfSetup(vars), b.ParamVarsOfSetup(vars))
	}
}

func TestAJobTakesOverWhatAnEarlierOneWasGiven(t *testing.T) {
	const job = `
run: x
params:
  input: {type: file}
  extra: {type: file, default: ""}
  crf: {default: 23}
  out: {type: result, default: "${LANJOBS_PARAM_INPUT__STEM}-${LANJOBS_PARAM_CRF}"}`
	first := specWith(t, job, withValues("input=big.mkv", "crf=28"))
	first.Files[0].Sum = task.Sum(strings.Repeat("a", 64))
	again := func(earlier *task.Spec, pairs ...string) *task.Spec {
		o := withValues(pairs...)
		o.Earlier = func(string) *task.Spec { return earlier }
		return specWith(t, job, o)
	}
	if spec := again(first, "crf=30"); task.ShowParams(spec.Params) != "input=big.mkv crf=30 out=big-30" || spec.Files[0].Sum != first.Files[0].Sum || !maps.Equal(spec.Origins, map[string]string{"_params/big.mkv": ""}) {
		t.Errorf("%s with %+v", task.ShowParams(spec.Params), spec.Files)
	}
	second := again(first, "input=a.csv")
	if task.ShowParams(second.Params) != "input=a.csv crf=28 out=a-28" || namesOf(second.Files) != "_params/a.csv" {
		t.Errorf("%s with %s", task.ShowParams(second.Params), namesOf(second.Files))
	}
	if spec := again(second, "extra=/usb/a.csv"); namesOf(spec.Files) != "_params/a.csv _params2/a.csv" || string(spec.Files[0].Data)+string(spec.Files[1].Data) != "ausb" {
		t.Errorf("a new file with the name of a kept one: %+v", spec.Files)
	}
}

func TestAJobWithoutParamsKeepsSuchVariablesAsText(t *testing.T) {
	spec := specWith(t, "description: ${LANJOBS_PARAM_A}\ncommand: [echo, '${LANJOBS_PARAM_A}']", withValues())
	if spec.Description != "${LANJOBS_PARAM_A}" || adopttest.Old(spec).Newest().Level != task.FirstLevel {
		t.Errorf("%q at level %d", spec.Description, adopttest.Old(spec).Newest().Level)
	}
}

func TestEachJobOfAFileTakesItsValues(t *testing.T) {
	text := []byte("name: a\nrun: x\nparams: {x: }\n---\nname: b\nrun: x\nparams: {y: }\n")
	if jobs, diags := LoadAll("jobs.yaml", text, withValues("x=1", "y=2")); len(jobs) != 2 || variablesOfJob(jobs[0].Spec)+variablesOfJob(jobs[1].Spec) != "X=1Y=2" {
		t.Errorf("%d jobs, %v", len(jobs), diags)
	}
	if _, diags := LoadAll("jobs.yaml", text, withValues("x=1", "y=2", "z=3")); len(diags) != 1 {
		t.Errorf("%v", diags)
	}
}
