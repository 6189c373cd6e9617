package request

import (
	"slices"
	"strings"
	"testing"
)

// Schedules store these texts. Other ones would make a second schedule of a command that is typed again. They are those of version 0.6.0.
func TestNamesAndArgumentsOfSchedulesNeverChange(t *testing.T) {
	for _, c := range []struct{ typed, name, shown, stored string }{
		{
			"--schedule 5m --sync --each in/*.mov --results out/{/.}.mp4 -kj4 -- ./enc.sh {}",
			"enc-211feec0",
			"lanjobs run --schedule 5m --sync --each 'in/*.mov' --results 'out/{/.}.mp4' --keep-order --jobs 4 -- ./enc.sh '{}'",
			"--sync=true --each=in/*.mov --results=out/{/.}.mp4 --keep-order=true --jobs=4 -- ./enc.sh {}",
		},
		{
			"--files a b --detach -q --schedule 0~3~*~*~* --set env.TOKEN --set schedule.overlap=allow --force=false -- sh a",
			"sh-4ba38f04",
			"lanjobs run --files a --files b --schedule '0 3 * * *' --set env.TOKEN --set schedule.overlap=allow --force=false -- sh a",
			"--set=resources.slot=false --on=mini --files=a --files=b --set=env.TOKEN=value of TOKEN --force=false -- sh a",
		},
		{
			"--require a --require b --timeout 90s --schedule @daily --results r --set env.A=1 --set env.A=2 -- x",
			"x-a5621ee7",
			"lanjobs run --require a --require a,b --timeout 90s --schedule @daily --results r --set env.A --set env.A -- x",
			"--set=resources.slot=false --require=a --require=a,b --timeout=90s --results=r --set=env.A=2 --set=env.A=2 -- x",
		},
		{
			"--lines urls --set parallelism=010 --schedule 1h --set placement={programs:~[curl]} -- curl",
			"curl-bf8d6c92",
			"lanjobs run --lines urls --set parallelism=010 --schedule 1h --set 'placement={programs: [curl]}' -- curl",
			"--lines=urls --set=parallelism=010 --set=placement={programs: [curl]} -- curl",
		},
		{
			"video Videos crf=28 --schedule 1d",
			"video-4741e84e",
			"lanjobs run --schedule 1d video Videos crf=28",
			"video Videos crf=28",
		},
	} {
		r := parseTyped(t, c.typed)
		each, err := r.EachRun("mini")
		if err != nil {
			t.Fatal(err)
		}
		got := []string{r.ScheduleName("mini"), r.CommandLine(), strings.Join(each.Args(), " ")}
		if want := []string{c.name, c.shown, c.stored}; !slices.Equal(got, want) {
			t.Errorf("%s:\n got %q\nwant %q", c.typed, got, want)
		}
	}
}

func TestAScheduleShowsOnlyValuesThatAreNoSecrets(t *testing.T) {
	for set, want := range map[string]string{
		"env.PATH=/opt/bin:/usr/bin":     "env.PATH=/opt/bin:/usr/bin",
		"stages.a.env.PYTHONPATH=lib":    "stages.a.env.PYTHONPATH=lib",
		"env.TZ=UTC":                     "env.TZ=UTC",
		"env.PATH":                       "'env.PATH=value of PATH'",
		"env.TOKEN=":                     "env.TOKEN=",
		"env.RESTIC_PASSWORD=x":          "env.RESTIC_PASSWORD",
		"env.SECRET_PATH=/x":             "env.SECRET_PATH",
		"env.DATABASE=pg://anna:x@nas/a": "env.DATABASE",
		"stages.a.env={A:~x}":            "stages.a.env",
	} {
		got := parseTyped(t, "--schedule 1h --set "+set+" job.yaml").CommandLine()
		if got != "lanjobs run --schedule 1h --set "+want+" job.yaml" {
			t.Errorf("--set %s: %s", set, got)
		}
	}
}

func TestOnlyAFallbackNameIsNameless(t *testing.T) {
	for typed, want := range map[string]bool{
		"-- ./备份.sh":              true,
		"--name 备份 -- ./备份.sh":    false,
		"--set name=a -- ./备份.sh": false,
		"-- ./backup.sh":          false,
		"-- node 备份.js":           false,
	} {
		if got := parseTyped(t, "--schedule 1h "+typed).IsNameless(); got != want {
			t.Errorf("%s: %t", typed, got)
		}
	}
}

func TestOnlyNoHeaderCountsInTheNameOfASchedule(t *testing.T) {
	nameWith := func(flag string) string {
		return parseTyped(t, "--schedule 1h --csv t.csv "+flag+" -- x").ScheduleName("mini")
	}
	if plain, header, data := nameWith(""), nameWith("--header"), nameWith("--no-header"); header != plain || data == plain {
		t.Errorf("got the names %s, %s and %s, want only the last to differ", plain, header, data)
	}
}
