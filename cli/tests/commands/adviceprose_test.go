package commands

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"

	"lanjobs/cli/terminal/exit"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/systemtest"
	"lanjobs/task/text/paste"
	"lanjobs/transport/apitest"
)

// These tests follow flags that a sentence names, where the cluster must be in a certain state. Advice that needs tasks which really run
// is followed in testdata/script/advice.txtar.

// isRefused types a line, which must fail with some advice.
func (b *fakeMachine) isRefused(line, advice string) {
	b.t.Helper()
	if b.types(line) == exit.Done {
		b.t.Fatalf("%s\nis not refused:\n%s", line, b.transcript())
	}
	b.wants("the message", b.err.String(), advice)
}

// succeeds types a line, which must succeed.
func (b *fakeMachine) succeeds(line string) {
	b.t.Helper()
	if b.types(line) != exit.Done {
		b.t.Fatalf("%s\n%s", line, b.transcript())
	}
}

// withLogin returns another machine, which has no node and is logged in to the cluster of this one.
func (b *fakeMachine) withLogin() *fakeMachine {
	b.t.Helper()
	cluster := newRemoteCluster(b.t, "home")
	cluster.api = b.api
	laptop := away(b.t, cluster)
	laptop.api = b.api
	laptop.write("token", loginToken+"\n")
	laptop.succeeds(`lanjobs login mini-1 --token-file - < token`)
	return laptop
}

func TestAnUnknownTimeZoneCanBeNamed(t *testing.T) {
	t.Setenv("TZ", "Nowhere/Land")
	const line, advice = `lanjobs run --schedule '0 3 * * *' `, `--set schedule.timezone=Europe/Berlin`
	for _, command := range []string{` -- true`, ` --each '*.mov' -- wc`} {
		b := newAdviceMachine(t)
		b.isRefused(line+command, advice)
		b.reaches(line+advice+command, `"timezone":"Europe/Berlin"`)
	}
}

func TestAScheduleFromALoginCanNameItsMachine(t *testing.T) {
	laptop := newAdviceMachine(t).withLogin()
	laptop.isRefused(`lanjobs run --schedule 1h -- true`, "--on NODE")
	laptop.reaches(`lanjobs run --schedule 1h --on mini-1 -- true`, `"values":\["mini-1"\]`)
}

func TestWhatReplacesHereWithoutASharedFolderWorks(t *testing.T) {
	const line = `lanjobs run --here -- cat notes`
	newLaptop := func(t *testing.T) *fakeMachine {
		b := newAdviceMachine(t)
		b.api.Reply(apitype.CheckPath, func(*http.Request) apitype.List[apitype.PathView] {
			return apitype.List[apitype.PathView]{Items: []apitype.PathView{{Node: "n1"}}}
		})
		laptop := b.withLogin()
		laptop.write("notes", "x")
		return laptop
	}
	t.Run("--files", func(t *testing.T) {
		laptop := newLaptop(t)
		laptop.isRefused(line, "--files . instead")
		laptop.reaches(strings.Replace(line, "--here", "--detach --files .", 1), `"name":"notes"`)
	})
	t.Run("--local", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			laptop := newLaptop(t)
			laptop.api.onSubmit = laptop.api.play(-1)
			laptop.isRefused(line, "--local")
			laptop.succeeds(strings.Replace(line, "--here", "--local", 1))
			folder, _ := task.Literal(laptop.lastSpec().Stages[0].Workdir)
			if laptop.inside == nil || folder != laptop.w.Input.Dir {
				t.Errorf("the command has run in %q, on the node %v", folder, laptop.inside)
			}
		})
	})
}

func TestAValueThatAScheduleKeepsCanBeRemoved(t *testing.T) {
	const line = `lanjobs submit --yes night.yaml `
	b := newAdviceMachine(t)
	hasPassword := func() bool { return strings.Contains(b.outcome(), "hunter2") }
	b.succeeds(line + `--set env.PASSWORD=hunter2`)
	b.succeeds(line)
	if !hasPassword() {
		t.Fatalf("the value is not kept: %s", b.outcome())
	}
	for _, flags := range []string{b.advised("To remove a value: "), ""} { // it must not come back
		b.succeeds(line + flags)
		if hasPassword() || strings.Contains(b.err.String(), "keeps") {
			t.Errorf("after %q: %s%s", flags, b.err, b.outcome())
		}
	}
}

// newEditMachine returns a machine whose cluster has the schedule n from a line, and lets it be edited.
func newEditMachine(t *testing.T, runAs, line string) *fakeMachine {
	b := newAdviceMachine(t)
	b.mkdir("data")
	b.api.view.Nodes[0].Rules.RunAs = runAs
	b.api.on(apitype.EditSchedule, b.api.findSchedule, func(s *apitype.ScheduleView, r *http.Request) apitype.ScheduleView {
		var spec task.Spec
		if err := json.Unmarshal(apitest.BodyOf(apitype.EditSchedule, r).Spec, &spec); err != nil {
			t.Error(err)
		}
		b.api.specs[s.Name] = spec
		return *s
	})
	b.succeeds(`lanjobs run --name n --schedule 1h ` + line)
	b.api.schedules[0].Machine = "mini-1"
	return b
}

func TestWhatAnEditRefusesCanBeDoneAsItSays(t *testing.T) {
	const edit = `lanjobs schedule edit n `
	t.Run("the machine of a job file", func(t *testing.T) {
		b := newEditMachine(t, "", `job.yaml`)
		b.isRefused(edit+`--on mini-1`, "--set")
		b.succeeds(edit + b.advised("To replace its placement: "))
		launcher := b.api.specs["n"]
		b.expect(exit.Done, append([]string{"run", "--detach"}, storedArguments(t, &launcher)...)...)
		if require := b.lastSpec().Stages[0].Require; len(require) != 1 || require[0].String() != "node=mini-1" {
			t.Errorf("a run requires %v", require)
		}
	})
	t.Run("a Quartz expression", func(t *testing.T) {
		b := newEditMachine(t, "", `-- wc`)
		b.isRefused(edit+`--schedule '0 0 3 * * ?'`, "leave out the seconds")
		b.reaches(edit+`--schedule '0 3 * * *'`, `"cron":"0 3 \* \* \*"`)
	})
	t.Run("a list for a single command", func(t *testing.T) {
		const changed = `--schedule 1h --each '*.mov' -- wc`
		b := newEditMachine(t, "", `-- wc`)
		b.write("edited", "lanjobs run "+changed)
		b.isRefused(edit+`--file edited`, "Type the new line on mini-1, in the schedule's folder, with --name n")
		b.reaches(`lanjobs run --name n `+changed, `--each=\*.mov`)
		if len(b.api.specs) != 1 {
			t.Errorf("there are %d schedules", len(b.api.specs))
		}
	})
	t.Run("a folder for a command without one", func(t *testing.T) {
		b := newEditMachine(t, "", `--workdir= -- wc`)
		b.write("edited", `lanjobs run --schedule 1h -- wc`)
		b.isRefused(edit+`--file edited`, "Give --workdir a whole path")
		b.write("edited", `lanjobs run --schedule 1h --workdir `+paste.SingleQuoted(b.w.Input.Path("in"))+` -- wc`)
		b.reaches(edit+`--file edited`, `"workdir":"[^"]+in"`)
	})
	t.Run("a machine with --run-as", func(t *testing.T) {
		b := newEditMachine(t, "jobs", `--each '*.mov' -- wc`)
		laptop := b.withLogin()
		laptop.isRefused(edit+`--set env.K=v`, "Edit it on mini-1. Its times can be changed from any machine.")
		laptop.reaches(edit+`--schedule '0 4 * * *'`, `"cron":"0 4 \* \* \*"`)
		b.reaches(edit+`--set env.K=v`, `env.K`)
	})
}

// newLibraryMachine returns a machine with a folder V that has one video.
func newLibraryMachine(t *testing.T) *fakeMachine {
	b := newAdviceMachine(t)
	b.api.Reply(apitype.OfferFiles, func(*http.Request) task.Home { return task.Home{} })
	b.mkdir("V")
	b.write("V/a.mov", "x")
	return b
}

const submitLibrary = `lanjobs submit video V `

func TestTheVideosOfAnEditorCanBeExcluded(t *testing.T) {
	b := newLibraryMachine(t)
	b.mkdir("V/My Film.fcpbundle")
	b.write("V/My Film.fcpbundle/clip.mov", "x")
	hasVideo := func(name string) bool {
		text, _ := json.Marshal(b.lastSpec()) // it has come as JSON
		return strings.Contains(string(text), name)
	}
	b.succeeds(submitLibrary)
	if !hasVideo("clip.mov") {
		t.Fatal("the clip is left out without the advice")
	}
	b.succeeds(submitLibrary + b.advised("To leave it out, add: "))
	if hasVideo("clip.mov") || !hasVideo("a.mov") {
		t.Errorf("the job has the wrong videos: %s", b.outcome())
	}
}

func TestWhatCannotBeReadCanBeExcluded(t *testing.T) {
	systemtest.NeedUnixPrograms(t, "sh")
	tooLong := strings.Repeat("x", 300) // not even root can follow a link to such a name
	for _, name := range []string{"secret", "my films", "Anna's", "Paris, 2019", "old(1)", "$old", "[raw]", "a{b,c}", "a{b", `a\b`, "*.mov"} {
		t.Run(name, func(t *testing.T) {
			b := newLibraryMachine(t)
			systemtest.Symlink(t, tooLong, b.w.Input.Path("V/"+name))
			b.isRefused(submitLibrary, "exclude=")
			b.pasteInto("sh", submitLibrary+b.advised("or add "))
			b.wants("the job", b.outcome(), "a.mov")
		})
	}
}

func TestFilesLetSyncRecordWhatRunsOnAnotherCopy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newAdviceMachine(t)
		b.api.onSubmit = func(j *fakeJob) {
			b.api.change(func() {
				b.api.begin(j)
				b.api.end(j, -1)
				j.shards = []apitype.ShardView{{Stage: "main", State: "succeeded", Attempt: 1}}
			})
		}
		b.api.Reply(apitype.CheckPath, func(*http.Request) apitype.List[apitype.PathView] {
			other := apitype.PathView{Node: "n1", Exists: true, Survey: &task.Survey{}}
			return apitype.List[apitype.PathView]{Items: []apitype.PathView{other}}
		})
		b.api.Reply(apitype.ListResults, func(*http.Request) (none apitype.List[apitype.ResultView]) { return none })
		laptop := b.withLogin()
		laptop.write("notes", "x")
		if code := laptop.types(`lanjobs run --sync --on mini-1 -- cat notes`); code != exit.Bad {
			t.Errorf("exit %d, want %d, because nothing is recorded", code, exit.Bad)
		}
		laptop.wants("the closing line", laptop.err.String(), "does not have the same notes. To send yours, use --files.")
		for range 2 {
			laptop.succeeds(`lanjobs run --sync --on mini-1 --files notes -- cat notes`)
		}
		if len(b.api.jobs) != 2 {
			t.Errorf("%d jobs have run, want one for each line: %s", len(b.api.jobs), laptop.err)
		}
	})
}

// That a result arrives whole is checked in testdata/script/advice.txtar.
func TestRedirectedOutputThatWasDroppedLeadsToResults(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := redirected(t, 1, func(int, *http.Request) logAnswer { return gapped })
		b.isRefused(`lanjobs run -- dump`, "let the task write a file, and name it with --results")
	})
}

func TestAPatternThatShouldBeAListCanBeWrittenAsItSays(t *testing.T) {
	b := newAdviceMachine(t)
	b.write("job.yaml", helloFile+`results: "*.txt"`)
	b.isRefused(`lanjobs submit job.yaml`, "takes a list")
	b.write("job.yaml", helloFile+b.advised("write "))
	b.reaches(`lanjobs submit job.yaml`, `"results":\["\*.txt"\]`)
}
