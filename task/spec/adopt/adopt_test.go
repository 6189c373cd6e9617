package adopt

import (
	"io/fs"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"lanjobs/task"
	"lanjobs/task/spec/adopt/adopttest"
	"lanjobs/task/spec/given"
	"lanjobs/task/spec/jobfile"
	"lanjobs/task/spec/origin"
)

func load(t *testing.T, text string, o jobfile.Options) *task.Spec {
	t.Helper()
	o.Dir = "/job"
	o.FS = func(string) fs.FS { return fstest.MapFS{"a.fq": {}, "a.srt": {}} }
	spec, diags := jobfile.Load("job.yaml", []byte(text), o)
	if len(diags) > 0 {
		t.Fatalf("%s\n%s", text, jobfile.Render("job.yaml", diags))
	}
	return spec
}

func stored(t *testing.T, keys string) *task.Spec {
	t.Helper()
	return adopttest.Old(load(t, "name: j\n"+keys+"\n", jobfile.Options{IsStored: true}))
}

func said(changes []Change) string { return strings.Join(task.Map(changes, Change.String), "\n") }

// Each adopted spec must be what today's loader makes of its adopted job file. Otherwise an edit would change it in silence.
func TestAnOldSpecBecomesWhatItsFileMeansToday(t *testing.T) {
	const echo = `run: echo "a\tb"`
	for _, c := range []struct{ keys, added, change string }{
		{"run: dump | gzip", "", "A failed program in a pipe"},
		{"run: x\nworkdir: /w", "", "one attempt"},
		{"run: x\nworkdir: /w\nretry: {initial: 1s}", "", "!one attempt"},
		{"run: x\nworkdir: /w\nexit_codes: {3: retry}", "", "!one attempt"},
		{"run: x\nworkdir: /w\nparams: {n: {default: 4}}\nretry: {attempts: '${LANJOBS_PARAM_N}'}", "", "!one attempt"},
		{"workdir: /w\nstages: [{name: a, run: x}, {name: b, run: x, when: always}, {name: c, run: x}]", "", "Stage c: It does not run"},
		{"run: x", "", "are kept"},
		{"run: x\nresults: []", "", "!are kept"},
		{"run: x\nresults: [out]", "", "!are kept"},
		{"run: x\nresults: [out]\nretain: 30d", "", "left running"},
		{"command: [x]\nleave_running: true\nworkdir: /w\nretry: {attempts: 1}", "", "!."},
		{"run: x\nstop_grace: 1m", "", "on_stop: trust"},
		{"run: x\nschedule: {every: 1d, missed_within: 1h}", "", "missed_within"},
		{"run: x\nshards: {files: [a.fq]}\nfiles: [a.srt]\nresults: ['${LANJOBS_ITEM_STEM}.srt']", "", "pipe"},
		{"run: x\nshards: {files: [a.fq]}\nfiles: ['{.}.srt']\nresults: ['${LANJOBS_ITEM_STEM}.srt']", "", "pipe"},
		{"run: |\n  #!/bin/bash\n  dump | gzip", "", "set +o pipefail"},
		{echo, "shell: sh", "a pipe still hides"},
		{"command: [x]\nsetup: echo 'a\\n'", "shell: sh", "a pipe still hides"},
		{"stages:\n- name: a\n  run: x\n- name: b\n  " + echo, "shell: sh", "Stage b: The script has an echo"},
		{`run: msg="a\nb"; echo "$msg"`, "shell: sh", "a pipe still hides"},
		{"env: {SEP: '\\t'}\nrun: echo a${SEP}b", "shell: sh", "a pipe still hides"},
		{`run: format='%s\n'; printf "$format" a; echo "$HOME"`, "", "!echo"},
		{"command: [sh, -c, 'dump | gzip']", "", "a pipe still hides"},
		{"command: [bash, -o, pipefail, -c, 'dump | gzip']", "", "!pipe"},
		{echo + "\nshell: bash", "", "!echo"},
		{"run: echo C:\\temp\nplacement: {require: [os=windows]}", "", "!echo"},
		{"run: x\nimage: alpine", "", "!writable"},
		{"run: x\nimage: alpine\nworkdir: /w", task.WritableImage, "stays writable"},
		{"run: x\nimage: alpine\nworkdir: /w\nimage_args: [--read-only]", "", "!writable"},
		{"image: alpine\nimage_args: [-v, '/a:/a']\nstages: [{name: a, run: x}, {name: b, run: x, image: ''}]", task.WritableImage, "Stage a: The container"},
	} {
		old := stored(t, c.keys)
		before := old.Sum()
		got := Spec(old)
		if want := load(t, got.Source, jobfile.Options{}); !reflect.DeepEqual(got.Stages, want.Stages) || got.KeepsResults != want.KeepsResults {
			t.Errorf("%s:\ngot  %+v\nwant %+v", c.keys, got, want)
		}
		if (c.added == "") != (got.Source == old.Source) || !strings.Contains(got.Source, c.added) {
			t.Errorf("%s: got the file\n%s\nwant it to gain %q", c.keys, got.Source, c.added)
		}
		if old.Sum() != before || Spec(got) != got || len(Changes(got)) > 0 {
			t.Errorf("%s: the old spec was modified, or the adopted one changes again", c.keys)
		}
		part, isAbsent := strings.CutPrefix(c.change, "!")
		if changes := said(Changes(old)); strings.Contains(changes, part) == isAbsent {
			t.Errorf("%s: got the changes\n%s\nwant %q", c.keys, changes, c.change)
		}
	}
}

func TestAnOldSpecKeepsItsLease(t *testing.T) {
	old := stored(t, "run: x\nshards: 2")
	if got := Spec(old).Stages[0].Lease; got != task.DefaultLease(task.DefaultTTL) {
		t.Errorf("got the lease %+v, want the stored one", got)
	}
}

func TestASetupDoesNotTakeTheInterpreterOfItsScript(t *testing.T) {
	old := stored(t, "setup: echo 'a\\n'\nrun: |\n  #!/usr/bin/perl\n  print 1")
	if shell, changes := Spec(old).Stages[0].Shell, said(Changes(old)); shell != "auto" || !strings.Contains(changes, "prints a backslash") {
		t.Errorf("got the shell %s and the changes\n%s\nwant auto, and the echo named", shell, changes)
	}
}

func TestAScriptWithAPathOfWindowsKeepsItsPowerShell(t *testing.T) {
	if got := Spec(stored(t, `run: echo "copying to D:\backup"`)); got.Stages[0].Shell == "sh" {
		t.Error("got shell: sh, which a PC lacks")
	}
}

func TestASpecWithoutAFileKeepsItsNumbers(t *testing.T) {
	old := stored(t, "stages: [{name: a, run: x, workdir: /w}, {name: b, run: x, results: [out]}]")
	old.Source = ""
	got := Spec(old)
	if st := got.Stages[0]; IsDue(got) || st.Retry.Attempts != 3 || got.KeepsResults || got.Source != "" {
		t.Errorf("got %+v, want it strict, with 3 attempts and its retain", got)
	}
}

func TestAnExecIsLeftAlone(t *testing.T) {
	if exec := task.NewExec(1, []string{"ls"}); Spec(exec) != exec {
		t.Error("an exec was adopted, so it would keep the files of its target")
	}
}

func TestAWritableContainerKeepsItsIdempotencyKey(t *testing.T) {
	for _, keys := range []string{
		"run: x\nimage: alpine\nworkdir: /w",
		"image: alpine\nimage_args: [-v, '/a:/a']\nstages: [{name: a, run: x}, {name: b, run: x, image_args: [--shm-size, 2g]}]",
	} {
		adopted := Spec(stored(t, keys))
		if !given.Same(adopted, load(t, "name: j\n"+keys, jobfile.Options{})) {
			t.Errorf("%s: the same file counts as another one", keys)
		}
		if other := strings.Replace(keys, "alpine", "debian", 1); given.Same(adopted, load(t, "name: j\n"+other, jobfile.Options{})) {
			t.Errorf("%s: another image counts as the same file", keys)
		}
	}
}

func TestACommandWithoutTheMarkStaysACommand(t *testing.T) {
	old := adopttest.Old(load(t, `{"command":["date"],"name":"date","retry":{"attempts":1},"workdir":""}`, jobfile.Options{}))
	if got := origin.Of(Spec(old)).Kind; got != origin.Command {
		t.Errorf("got the kind %d, want that of a command", got)
	}
}

func TestATypedScheduleKeepsTheMachinesOnWhichItHasSucceeded(t *testing.T) {
	for _, c := range []struct {
		require, flags string
		succeededOn    []string
		isRestricted   bool
	}{
		{"gpu", "", []string{"mini", "nas"}, true},
		{"gpu", "", nil, false},
		{"gpu", "--workdir /w ", []string{"mini"}, false},
		{"node=nas", "", []string{"mini"}, false},
	} {
		text := `{"name":"j","command":["x"],"workdir":"/w","retry":{"attempts":1},"schedule":{"every":"1d"},"placement":{"require":["` + c.require + `"]}}`
		old := adopttest.Old(load(t, text, jobfile.Options{FromCommand: true}))
		old.Line = "lanjobs run --schedule 1d " + c.flags + "-- x --workdir=y"
		got := Schedule(old, c.succeededOn)
		require := got.Stages[0].Require
		if isRestricted := slices.Equal(require[len(require)-1].Values, c.succeededOn) && len(require) == 2; isRestricted != c.isRestricted {
			t.Errorf("%+v: got the requirements %v", c, require)
		}
		if inFile := load(t, got.Source, jobfile.Options{}).Stages[0].Require; !reflect.DeepEqual(inFile, require) || len(old.Stages[0].Require) != 1 {
			t.Errorf("%+v: the file has %v, the spec %v, and the old spec %v", c, inFile, require, old.Stages[0].Require)
		}
	}
}

func TestTheScriptOfAnOldChannelKeepsSh(t *testing.T) {
	old := task.Channel{Name: "page", URL: "job:name: page\nimage: alpine\nworkdir: /w\nrun: curl $OPTIONAL\n"}
	got, changes := Channel(old)
	file, _ := got.JobFile()
	st := load(t, file, jobfile.Options{}).Stages[0]
	if st.Shell != "sh" || !slices.Contains(st.ImageArgs, task.WritableImage) || !strings.Contains(said(changes), "one attempt") {
		t.Errorf("got the file\n%s\nand the changes\n%s", file, said(changes))
	}
	for _, done := range []task.Channel{got, {URL: "https://example.org/hook"}, {URL: old.URL, Strict: true}} {
		if again, changes := Channel(done); again != done || len(changes) > 0 {
			t.Errorf("the channel %s has changed to %s", done.URL.Reveal(), again.URL.Reveal())
		}
	}
}

func TestOnlyAJobOfAnEarlierReleaseCannotBeUpdated(t *testing.T) {
	old := stored(t, "run: x")
	if CheckUpdate("j", old) == nil || CheckUpdate("j", Spec(old)) != nil {
		t.Errorf("got %v before the adoption, and %v after it", CheckUpdate("j", old), CheckUpdate("j", Spec(old)))
	}
}

func TestANoticeNamesOnlyTheSchedulesThatChange(t *testing.T) {
	old := stored(t, "run: x\nschedule: {every: 1d}")
	if got := Notice([]*task.Spec{Spec(old)}, 1); got != "" {
		t.Errorf("got %q for a schedule with today's defaults, want nothing", got)
	}
	got := Notice([]*task.Spec{Spec(old), old, old}, 1)
	if strings.Count(got, "\n  j\n") != 1 || !strings.Contains(got, "${NAME:-}") || !strings.Contains(got, "and others") {
		t.Errorf("got\n%s\nwant one schedule with its steps, and the rest as others", got)
	}
}
