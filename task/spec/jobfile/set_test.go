package jobfile

import (
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/property"
)

func loadWith(text string, words ...string) (*task.Spec, []task.Diagnostic) {
	set, err := ParseSet(words, Environment{Getenv: func(string) string { return "" }})
	if err != nil {
		return nil, []task.Diagnostic{{Path: "--set", Message: err.Error()}}
	}
	o := withTable
	o.Set = set
	return Load("job.yaml", []byte(text), o)
}

// mustLoad returns the spec of a job file without its source, and that source.
func mustLoad(t *testing.T, text string, words ...string) (*task.Spec, string) {
	t.Helper()
	spec, diags := loadWith(text, words...)
	if len(diags) > 0 {
		t.Fatalf("%s\nwith %q: %s", text, words, Render("job.yaml", diags))
	}
	source := spec.Source
	spec.Source = ""
	return spec, source
}

func TestSetMeansTheSameAsAKeyInTheFile(t *testing.T) {
	const two = "stages: [{name: a, run: x}, {name: b, run: y}]\n"
	for _, c := range []struct{ file, flags, want string }{
		{"run: x", "retry.attempts=5|timeout=1h|resources.cpu=0.5|lease.ttl=1m", "run: x\nretry: {attempts: 5}\ntimeout: 1h\nresources: {cpu: 0.5}\nlease: {ttl: 1m}"},
		{"run: x", "placement.require=[gpu=true, ssd]|exit_codes.1=ok|labels.a.b=no", "run: x\nplacement: {require: [gpu=true, ssd]}\nexit_codes: {1: ok}\nlabels: {a.b: 'no'}"},
		{"run: x", "placement.require=os in (linux,darwin)|description=null", "run: x\nplacement: {require: ['os in (linux,darwin)']}\ndescription: 'null'"},
		{"run: x", "results=[ab]*.txt|optional_results={a,b}", "run: x\nresults: ['[ab]*.txt']\noptional_results: ['{a,b}']"},
		{"run: x", "labels=team=a|retry=attempts: 2", "run: x\nlabels: {team: a}\nretry: {attempts: 2}"},
		{"run: x\nretry: {max: 1h, attempts: 9}", "retry={attempts: 2}", "run: x\nretry: {max: 1h, attempts: 2}"},
		{"run: x\nlabels: {a: b}\nresults: [a]\nretry:", "labels={}|results=[]|retry.max=1h", "run: x\nresults: []\nretry: {max: 1h}"},
		{"run: x\nshards: 2", "shards.weights=[2, 1]", "run: x\nshards: {count: 2, weights: [2, 1]}"},
		{"run: x\nshards: {items: [a]}", "shards=3", "run: x\nshards: 3"},
		{"run: x\nshards: 3", "shards.items=a,b", "run: x\nshards: {items: ['a,b']}"},
		{"run: x\nschedule: {cron: '@daily', paused: true}", "schedule.every=1h", "run: x\nschedule: {every: 1h, paused: true}"},
		{"command: [x]", "run=a: b # c", "run: 'a: b # c'"},
		{"run: x", "stages.main.timeout=1h|timeout=2h", "run: x\ntimeout: 1h"},
		{"stages: [{name: a, run: x, timeout: 1s}, {name: b, run: y}]", "timeout=1h", two + "timeout: 1h"},
		{two, "timeout=1h|stages.b.timeout=2h|shards=2", "stages: [{name: a, run: x, timeout: 1h, shards: 2}, {name: b, run: y, timeout: 2h, shards: 2}]"},
		{two + "exit_codes: {3: ok}", "stages.b.exit_codes.1=ok", "stages: [{name: a, run: x, exit_codes: {3: ok}}, {name: b, run: y, exit_codes: {1: ok, 3: ok}}]"},
		{"stages: [{name: a, run: x, exit_codes: {3: ok}}, {name: b, run: y}]", "exit_codes.1=ok", "stages: [{name: a, run: x, exit_codes: {1: ok, 3: ok}}, {name: b, run: y, exit_codes: {1: ok}}]"},
		{"stages: [&a {name: a, run: x, retry: &r {attempts: 2}}, {<<: *a, name: b, retry: *r}]", "stages.a.retry.attempts=7",
			"stages: [{name: a, run: x, retry: {attempts: 7}}, {name: b, run: x, retry: {attempts: 2}}]"},
		{"stages: [{name: a, run: x, results: [r]}, {name: b, run: y, files: [p.csv]}]", "stages.b.files.from=a",
			"stages: [{name: a, run: x, results: [r]}, {name: b, run: y, files: [p.csv, {from: a}]}]"},
		{"stages: [{name: a, run: x}]", "stages.a.env.timeout=1", "stages: [{name: a, run: x, env: {'timeout': 1}}]"},
	} {
		flags := strings.Split(c.flags, "|")
		want, _ := mustLoad(t, "name: j\n"+c.want)
		got, source := mustLoad(t, "name: j\n"+c.file, flags...)
		if again, _ := mustLoad(t, source); !reflect.DeepEqual(got, want) || !reflect.DeepEqual(again, want) {
			t.Errorf("%s with %s:\ngot  %+v\nwant %+v\nsource:\n%s", c.file, c.flags, got, want, source)
		}
		if set, _ := ParseSet(flags, Environment{}); !maps.Equal(SetKeys(source), set) {
			t.Errorf("%s with %s: the source records %v", c.file, c.flags, SetKeys(source))
		}
	}
}

func TestSetKeepsAnyTextAsTyped(t *testing.T) {
	property.Check(t, func(rt *rapid.T) {
		text := strings.Join(rapid.SliceOfN(rapid.SampledFrom([]string{"null", "~", "010", "1e3", "no", ",", ": ", " #", "'", `"`, `\`, "\n", "\t", " ", "{", "]", "*", "é", "😀", "<<", "=", "-"}), 0, 5).Draw(rt, "text"), "")
		if strings.TrimSpace(text) == "" { // a script needs a command
			text += "x"
		}
		for _, file := range []string{"name: j\nrun: x # why\n", `{"name": "j", "run": "x"}`} {
			spec, source := mustLoad(t, file, "setup="+text)
			again, _ := mustLoad(t, source)
			if spec.Stages[0].Setup != text || again.Stages[0].Setup != text || json.Valid([]byte(source)) != json.Valid([]byte(file)) {
				rt.Fatalf("%q became %q in:\n%s", text, spec.Stages[0].Setup, source)
			}
		}
	})
}

func TestTheSourceKeepsCommentsAndHasNoVariable(t *testing.T) {
	const file = "# one\n\n# two\nname: j # three\n# four\ntimeout: 1m # five\nretry: # six\n  max: 1h # seven\nshards: 2 # eight\nrun: |\n  a # nine\n  b\n\n# ten\n"
	_, source := mustLoad(t, file, "timeout=1h", "retry.attempts=2", "shards=3", "resources.cpu=0.5", "env.TOKEN=hunter2")
	for _, want := range []string{"# one", "# two", "# three", "# four", "timeout: 1h # five", "# six", "# seven", "# eight", "run: |\n  a # nine", "# ten", "cpu: 0.5"} {
		if !strings.Contains(source, want) || strings.Contains(source, "hunter2") {
			t.Errorf("%q is missing, or a secret is not:\n%s", want, source)
		}
	}
	if _, source := mustLoad(t, file, "env.A=b"); source != file {
		t.Errorf("a variable has changed the source:\n%s", source)
	}
	if edited := SetKeys(strings.Replace(source, "1h # five", "3h", 1)); !slices.Equal(slices.Sorted(maps.Keys(edited)), []string{"resources.cpu", "retry.attempts", "shards"}) {
		t.Errorf("after an edit of timeout, the source records %v", edited)
	}
}

func TestAnErrorOfSetNamesTheFlagAndNoLine(t *testing.T) {
	for flags, want := range map[string]string{
		"timeout=soon":                         "--set timeout=soon: ",
		"timeout=":                             "unset shell variable",
		"timeout":                              "KEY=VALUE",
		"timout=1h":                            "did you mean --set timeout?",
		"retries=3":                            "retry.attempts?",
		"retry.atempts=3":                      "did you mean --set retry.attempts?",
		"cpu=4":                                "did you mean --set resources.cpu?",
		"TOKEN=x":                              "did you mean --set env.TOKEN?",
		"retry=3":                              "--set retry.attempts=3",
		"retry.attempts=0":                     "--set retry.attempts=0: ",
		"retry={atempts: 2}":                   "did you mean",
		"timeout.max=1":                        "--set timeout=VALUE",
		"priority=101":                         "--set priority=101: ",
		"lease.ttl=10s":                        "--set lease.ttl=10s: lease.heartbeat",
		"exit_codes.1=fine":                    "--set exit_codes.1=fine: ",
		"exit_codes.x=ok":                      "--set exit_codes.x=ok: ",
		"labels={a:b}":                         "space after each colon",
		"results=[*.png]":                      "in quotes",
		"results=[a, b":                        "close each",
		"files=nothing":                        "--set files=nothing: ",
		"placement.require=a b":                "is not a condition",
		"stages.mian.timeout=1h":               `did you mean "main"?`,
		"stages.main=x":                        "one of its keys",
		"shards.colsep=;":                      "csv: ",
		"run=a|command=b":                      "given with --set",
		"timeout=1h|timeout=2h":                "given twice",
		"retry={attempts: 2}|retry.attempts=3": "sets retry.attempts too",
		"shards=2|shards.items=a":              "not both",
		"env.A=1|stages.main.env.A=2":          "in all stages",
	} {
		_, diags := loadWith("name: j\nrun: x\nlease: {heartbeat: 30s}\nexit_codes: {9: ok}", strings.Split(flags, "|")...)
		text := Render("job.yaml", diags)
		if len(diags) != 1 || diags[0].Line != 0 || !strings.HasPrefix(diags[0].Path, "--set") || !strings.Contains(text, want) || strings.Contains(text, "line 0") {
			t.Errorf("--set %s: want %q, got %s", flags, want, text)
		}
	}
	if _, diags := loadWith("name: j\nrun: x\n\npriority: high", "timeout=1h"); len(diags) != 1 || diags[0].Line != 4 {
		t.Errorf("an error of the file has lost its line: %+v", diags)
	}
}

func TestLaterFlagsReplaceOnlyTheKeysThatTheyName(t *testing.T) {
	earlier := map[string]string{"retry": "{attempts: 2, max: 1h}", "timeout": "1h", "stages.a.timeout": "2h", "command": "x", "priority": "9"}
	got := Remaining(earlier, map[string]string{"retry.attempts": "5", "timeout": "3h", "run": "y", "env.A": "b"})
	if want := map[string]string{"retry.max": "1h", "priority": "9"}; !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

// Whatever --set accepts, the stored file is the job that ran. Whatever it refuses, no error names a line that the file lacks.
func TestEveryKeyCanBeSet(t *testing.T) {
	var keys []string
	for _, k := range schema {
		for _, name := range append(task.Map(k.sub, func(sub key) string { return k.name + "." + sub.name }), k.name) {
			keys = append(keys, name, "stages.a."+name)
		}
	}
	values := []string{"", "1", "2", "1h", "true", "a", "a", "p.csv", "[a]", "[]", "{}", "{a: b}", "{count: 2}", "{from: a}", "a=b", "[{name: z, run: x}]", "~/x", "*a", "[&a x, *a]", "null"}
	files := []string{"name: j\nrun: x | y", `{"name":"j","command":["x"],"shards":2}`, "name: j\nkey_window: 1h\nstages: [{name: a, run: x, files: [p.csv]}]",
		"name: j\nx-b: &b {retry: {max: 1h}}\nstages:\n- {name: a, run: x, <<: *b}\n- name: b\n  command: [y]\n  shards: {csv: p.csv}"}
	property.Check(t, func(rt *rapid.T) {
		o, file := withTable, rapid.SampledFrom(files).Draw(rt, "file")
		o.Set = rapid.MapOfN(rapid.SampledFrom(keys), rapid.SampledFrom(values), 1, 2).Draw(rt, "set")
		job, diags := LoadJob("job.yaml", []byte(file), o)
		if text := Render("job.yaml", diags) + strings.Join(allNotes(job), "\n"); strings.Contains(text, "line 0") {
			rt.Fatal(text)
		}
		if len(diags) > 0 {
			return
		}
		if again, diags := Load("job.yaml", []byte(job.Spec.Source), withTable); !reflect.DeepEqual(again, job.Spec) {
			rt.Fatalf("%v\n%s", diags, job.Spec.Source)
		}
		if !maps.Equal(SetKeys(job.Spec.Source), o.Set) {
			rt.Fatalf("it records %v in:\n%s", SetKeys(job.Spec.Source), job.Spec.Source)
		}
	})
}
