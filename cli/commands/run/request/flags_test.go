package request

import (
	"math"
	"reflect"
	"slices"
	"strings"
	"testing"

	"lanjobs/cli/command"
)

// flagMeanings says what each flag changes in the request of an invocation that has only the flags that it needs.
var flagMeanings = []struct {
	flag, invocation string
	change           func(*Request)
}{
	{"--each *.a", "-- x", func(r *Request) { r.List = List{Repeat: EachFile, Sources: []string{"*.a"}} }},
	{"--lines list", "-- x", func(r *Request) { r.List = List{Repeat: EachLine, Sources: []string{"list"}} }},
	{"--csv table", "-- x", func(r *Request) { r.List = List{Repeat: EachRow, Sources: []string{"table"}} }},
	{"--shards 3", "-- x", func(r *Request) { r.List = List{Repeat: NTimes, Count: 3} }},
	{"--all", "-- x", func(r *Request) { r.List.Repeat = EachMachine }},
	{"--null", "--lines list -- x", func(r *Request) { r.List.Null = true }},
	{"--header", "--csv table -- x", func(r *Request) { r.List.HasHeader = true }},
	{"--no-header", "--csv table -- x", func(r *Request) { r.List.Table.NoHeader = true }},
	{"--colsep :", "--csv table -- x", func(r *Request) { r.List.Table.Separator = ":" }},
	{"--size 3", "--lines list -- x", func(r *Request) { r.List.Size = 3 }},

	{"--stdin", "-- x", func(r *Request) { r.List = List{Repeat: WholeInput, BlockBytes: math.MaxInt64} }},
	{"--pipe", "-- x", func(r *Request) { r.List = List{Repeat: EachBlock, BlockBytes: 10 << 20} }},
	{"--block 2K", "--pipe -- x", func(r *Request) { r.List.BlockBytes = 2048 }},

	{"--files in", "-- x", func(r *Request) { r.Files.Patterns = []string{"in"} }},
	{"--results *.b", "-- x", func(r *Request) { r.Results.Required = []string{"*.b"} }},
	{"--optional-results *.b", "-- x", func(r *Request) { r.Results.Optional = []string{"*.b"} }},
	{"--reports *.xml", "-- x", func(r *Request) { r.Results.Reports = []string{"*.xml"} }},
	{"--skip-existing", "--each *.a --results *.b -- x", func(r *Request) { r.Results.SkipExisting = true }},
	{"--sync", "--here -- x", func(r *Request) { r.Results.Sync = true }},
	{"--keep-replaced 30d", "--sync --here -- x", func(r *Request) { r.Results.KeepReplaced = "30d" }},
	{"--into out", "-- x", func(r *Request) { r.Results.Into = "out" }},
	{"--upload", "-- x", func(r *Request) { r.Files.Upload = true }},
	{"--force", "-- x", func(r *Request) { r.Results.Force = true }},

	{"--here", "-- x", func(r *Request) { r.Place.Here = true }},
	{"--on nas", "-- x", func(r *Request) { r.Place.On = "nas" }},
	{"--require ssd,os=linux", "-- x", func(r *Request) { r.Place.Require = []string{"ssd", "os=linux"} }},
	{"--workdir /srv", "-- x", func(r *Request) { r.Place.Workdir = new("/srv") }},
	{"--workdir=", "-- x", func(r *Request) { r.Place.Workdir = new("") }},
	{"--local", "-- x", func(r *Request) { r.Place.Local = true }},

	{"--setup make", "-- x", func(r *Request) { r.Needs.Setup = "make" }},
	{"--setup-files *.lock", "--setup make -- x", func(r *Request) { r.Needs.SetupFiles = []string{"*.lock"} }},
	{"--image debian", "-- x", func(r *Request) { r.Needs.Image = "debian" }},
	{"--gpu 2", "-- x", func(r *Request) { r.Needs.GPU = "2" }},
	{"--gpu-memory 6Gi", "-- x", func(r *Request) { r.Needs.GPUMemory = "6Gi" }},

	{"--keep-order", "-- x", func(r *Request) { r.Output.KeepOrder = true }},
	{"--output json", "-- x", func(r *Request) { r.Output.Records = true }},
	{"--output csv", "-- x", func(r *Request) { r.Output.Table = true }},
	{"--anywhere", "-- x", func(r *Request) { r.Place.Anywhere, r.Place.Workdir = true, new("") }},
	{"--accept a.mkv", "--sync job.yaml", func(r *Request) { r.Results.Accept = []string{"a.mkv"} }},
	{"--second-pass", "--sync --force job.yaml", func(r *Request) { r.Results.SecondPass = true }},
	{"--jobs 4", "-- x", func(r *Request) { r.Jobs = 4 }},
	{"--set timeout=1h", "-- x", func(r *Request) { r.Set["timeout"] = "1h" }},
	{"--set env.A", "-- x", func(r *Request) { r.Set["env.A"] = "value of A" }},
	{"--name nightly", "-- x", func(r *Request) { r.Name = "nightly" }},
	{"--schedule 5m", "-- x", func(r *Request) { r.Schedule = &Schedule{Keys: map[string]string{"schedule.every": "5m"}} }},
	{"--schedule @daily", "-- x", func(r *Request) { r.Schedule = &Schedule{Keys: map[string]string{"schedule.cron": "@daily"}} }},
	{"--replace", "--schedule 5m -- x", func(r *Request) { r.Replace = true }},
	{"--detach", "-- x", func(r *Request) { r.Detach = true }},
	{"--attach", "-- x", func(r *Request) { r.Attach = command.AsProgram }},
	{"--attach", "--stdin -- x", func(r *Request) { r.Attach = command.AsProgram }},
	{"--attach", "--shards 1 -- x", func(r *Request) { r.Attach = command.Attached }},
	{"--attach", "--set shards.range=1-4 -- x", func(r *Request) { r.Attach = command.Attached }},
	{"--attach", "--all -- x", func(r *Request) { r.Attach = command.Attached }},
	{"--attach", "job.yaml", func(r *Request) { r.Attach = command.Attached }},
}

func mustMean(t *testing.T, invocation string, want Request) {
	t.Helper()
	got := meaning(parseTyped(t, invocation))
	if !reflect.DeepEqual(got, want) {
		t.Errorf("%s:\n got %+v\nwant %+v", invocation, got, want)
	}
}

func TestAnInvocationWithoutFlagsSetsNoOtherField(t *testing.T) {
	mustMean(t, "-- x y", Request{Dir: typedAt.Dir, Command: []string{"x", "y"}, Operands: []string{}, Set: map[string]string{}})
	mustMean(t, "job.yaml n=1", Request{Dir: typedAt.Dir, Operands: []string{"job.yaml", "n=1"}, Set: map[string]string{}})
}

func TestEveryFlagSetsItsOwnField(t *testing.T) {
	untested := slices.Clone(flags)
	for _, c := range flagMeanings {
		want := meaning(parseTyped(t, c.invocation))
		c.change(&want)
		mustMean(t, c.flag+" "+c.invocation, want)
		untested = slices.DeleteFunc(untested, func(f command.Flag) bool { return "--"+f.Name == strings.Fields(c.flag)[0] })
	}
	for _, f := range untested {
		t.Errorf("--%s has no row in flagMeanings", f.Name)
	}
}

func TestShortFlagsAndKeysMeanTheirFlags(t *testing.T) {
	for other, flag := range map[string]string{
		"-0 --lines list":                   "--null --lines list",
		"-k":                                "--keep-order",
		"-o csv":                            "--output csv",
		"-j 4":                              "--jobs 4",
		"--set name=nightly":                "--name nightly",
		"--set workdir=/srv":                "--workdir /srv",
		"--set setup=make":                  "--setup make",
		"--set image=debian":                "--image debian",
		"--set parallelism=4":               "--jobs 4",
		"--set broadcast=true":              "--all",
		"--set shards.count=3":              "--shards 3",
		"--set shards.lines=list":           "--lines list",
		"--set shards.csv=table":            "--csv table",
		"--set shards.size=3 --lines list":  "--size 3 --lines list",
		"--set shards.colsep=: --csv table": "--colsep : --csv table",
		"--set resources.gpu=2":             "--gpu 2",
		"--set resources.gpu_memory=6Gi":    "--gpu-memory 6Gi",
	} {
		mustMean(t, other+" -- x", meaning(parseTyped(t, flag+" -- x")))
	}
}
