package origin

import (
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/spec/jobfile"
)

const nightly = `# every night
name: nightly
schedule: {cron: 0 3 * * *}
params:
  keep: {type: integer, default: 3}
  title: {help: any text}
env: &shared {MODE: slow, PASSWORD: changeme, URL: localhost, DB: none}
stages:
  - {name: a, run: date, env: *shared}
  - {name: b, run: date}
`

func TestPresentFileMakesTheSameSchedule(t *testing.T) {
	secrets := map[string]string{"env.PASSWORD": "hush", "env.URL": "me:hush@nas", "env.OTHER": "hush", "env.DB": "hush"}
	set := map[string]string{"env.MODE": "007", "env.PATH": "/opt/bin", "timeout": "1h"}
	maps.Copy(set, secrets)
	stored := loadWith(t, nightly, jobfile.Options{Set: set, Values: map[string]string{"keep": "7", "title": "a: $b #c"}})
	stored.Notify = "phone"
	present := WithPause(WithValues(stored), true)
	file := Of(present).File()
	if strings.Contains(file, "hush") || !strings.Contains(file, "# every night") || len(Of(present).Variables()) != len(secrets) {
		t.Errorf("with %v beside it, the file is:\n%s", Of(present).Variables(), file)
	}
	again := load(t, file, secrets)
	for _, st := range slices.Concat(again.Stages, present.Stages) {
		slices.SortFunc(st.Env, func(a, b task.KV) int { return strings.Compare(a.Name, b.Name) })
	}
	if !again.Schedule.Paused || !reflect.DeepEqual(again, present) {
		t.Errorf("the file makes\n%+v, want\n%+v", again, present)
	}
	if stored.Schedule.Paused || !stored.Params[0].Given {
		t.Error("the stored spec has changed")
	}
}

func TestUnchangedScheduleKeepsItsBytes(t *testing.T) {
	const text = "name:   a\nschedule:\n    every: 5m\n\nrun: date\n"
	if got := Of(WithPause(WithValues(load(t, text, nil)), false)).File(); got != text {
		t.Errorf("got %q", got)
	}
}

func TestResumedScheduleSaysNothingOfAPause(t *testing.T) {
	stored := load(t, "name: a\nschedule: {every: 5m}\nrun: date\n", map[string]string{"schedule.paused": "true"})
	stored.Line = "lanjobs run --schedule 5m --set schedule.paused=true -- date"
	if o := Of(WithPause(stored, false)); strings.Contains(o.File(), "paused") || o.Line != "lanjobs run --schedule 5m -- date" {
		t.Errorf("%s\n%s", o.Line, o.File())
	}
}

func TestFileOfALauncherHasItsLineUnlessThatHasASecret(t *testing.T) {
	open := []string{"--set=env.PATH=/bin", "--each=$*", "--", "gzip", "--set=env.A=1"}
	if again := load(t, Of(WithValues(launcher(t, "", open...))).File(), nil); !slices.Equal(Of(again).Arguments(), open) {
		t.Errorf("the file has the arguments %q", Of(again).Arguments())
	}
	present := Of(WithValues(launcher(t, "", "--set=env.DB=hush", "--", "gzip")))
	if strings.Contains(present.File(), "hush") || !slices.Equal(present.HiddenInLine(), []string{"--set env.DB"}) {
		t.Errorf("%v are hidden in:\n%s", present.HiddenInLine(), present.File())
	}
	if _, has := task.Lookup(present.Variables())(ArgumentsVar); !has {
		t.Error("the variable is lost")
	}
}

func TestFileHasNoSecretParameter(t *testing.T) {
	const text = "name: a\nschedule: {every: 5m}\nrun: date\nparams:\n  "
	for _, c := range []struct {
		name, value string
		isSecret    bool
	}{
		{"token", "hush", true}, {"db_password", "hush", true}, {"api_key", "hush", true}, {"url", "https://me:hush@nas/x", true},
		{"access_key", "hush", true}, {"credentials", "hush", true}, {"url", "https://h/x?token=hush", true},
		{"url", "https://h/x?a=1&X-Amz-Signature=hush", true}, {"db", "Server=nas;Password=hush", true},
		{"url", "https://h/x?author=me&keyword=a", false}, {"options", "max_tokens=5 sort_key=date", false},
		{"max_tokens", "500", false}, {"sort_key", "date", false}, {"url", "https://nas:8443/x", false},
	} {
		stored := loadWith(t, text+c.name+": {default: old}", jobfile.Options{Values: map[string]string{c.name: c.value}})
		present := Of(WithValues(stored))
		if strings.Contains(present.File(), c.value) == c.isSecret || slices.Contains(present.Lacking(), c.name+"=VALUE") != c.isSecret {
			t.Errorf("with %s=%s, the file lacks %v:\n%s", c.name, c.value, present.Lacking(), present.File())
		}
	}
}

func TestLineOfALauncherHasNoSecretParameter(t *testing.T) {
	present := Of(WithValues(launcher(t, "lanjobs run --schedule 5m job.yaml token=hush region=eu", "job.yaml", "token=hush", "region=eu")))
	if strings.Contains(present.File(), "hush") || !slices.Equal(present.HiddenInLine(), []string{"token=VALUE"}) {
		t.Errorf("%v are hidden in:\n%s", present.HiddenInLine(), present.File())
	}
	if got := present.LineWithoutSecrets(); got != "lanjobs run --schedule 5m job.yaml region=eu" {
		t.Errorf("the line is %s", got)
	}
}

func TestFileForgetsWhatAnEarlierCopyLacked(t *testing.T) {
	const text = "# every night\nname: a\nschedule: {every: 5m}\nrun: date\n"
	for _, comment := range []string{"# This file lacks values that may be secret. Submit it with: token=VALUE\n",
		"# This file lacks its line, which has a secret. In a new cluster, type:\n# cd /a && lanjobs run\n"} {
		if got := Of(WithValues(load(t, comment+text, nil))).File(); got != text {
			t.Errorf("got %q", got)
		}
	}
}
