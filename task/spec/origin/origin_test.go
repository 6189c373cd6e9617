package origin

import (
	"testing"

	"lanjobs/task"
	"lanjobs/task/spec/adopt/adopttest"
	"lanjobs/task/spec/jobfile"
)

func load(t *testing.T, text string, set map[string]string) *task.Spec {
	t.Helper()
	return loadWith(t, text, jobfile.Options{Set: set})
}

func loadWith(t *testing.T, text string, options jobfile.Options) *task.Spec {
	t.Helper()
	spec, diags := jobfile.Load("job.yaml", []byte(text), options)
	if len(diags) > 0 {
		t.Fatalf("%v in:\n%s", diags, text)
	}
	return spec
}

func launcher(t *testing.T, line string, arguments ...string) *task.Spec {
	t.Helper()
	spec := load(t, `{"name":"zip","command":["lanjobs","task","launch"],"workdir":"/w","resources":{"slot":false},"retry":{"attempts":1}}`,
		map[string]string{"schedule.every": "5m", "env." + ArgumentsVar: EncodeArguments(arguments)})
	spec.Line = line
	return spec
}

func TestKind(t *testing.T) {
	const unmarked = `{"command":["date"],"name":"date","retry":{"attempts":1},"workdir":""}`
	const importedFile = `{"command":["/bin/sh","-c","date"],"labels":{"crontab-line":"1-2-3"},"name":"date","retry":{"attempts":1},"workdir":"/w"}`
	for name, c := range map[string]struct {
		spec *task.Spec
		want Kind
	}{
		"no job file":                     {&task.Spec{}, Program},
		"YAML":                            {load(t, "name: a\nrun: date\n", nil), JobFile},
		"marked command":                  {loadWith(t, "name: a\ncommand: [date]\n", jobfile.Options{FromCommand: true}), Command},
		"command before the mark":         {adopttest.Old(load(t, unmarked, nil)), Command},
		"the same with more attempts":     {adopttest.Old(load(t, unmarked, map[string]string{"retry.attempts": "3"})), Command},
		"the same from json.dumps":        {adopttest.Old(load(t, `{"command": ["date"], "name": "date", "retry": {"attempts": 1}, "workdir": ""}`, nil)), JobFile},
		"the same with a later key":       {adopttest.Old(load(t, unmarked, map[string]string{"resources.slot": "false"})), JobFile},
		"imported line after an edit":     {load(t, importedFile, map[string]string{"schedule.every": "5m"}), Crontab},
		"launcher, also without its line": {launcher(t, ""), Launcher},
	} {
		if got := Of(c.spec).Kind; got != c.want {
			t.Errorf("%s: kind %d, want %d", name, got, c.want)
		}
	}
}
