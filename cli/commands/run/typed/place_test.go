package typed

import (
	"slices"
	"strings"
	"testing"

	"lanjobs/cli/commands/run/request"
	"lanjobs/task"
)

// cluster returns this machine, mini, with a machine nas that has a kind of folder.
func cluster(nas folderKind, usesFolder bool) *surroundings {
	return &surroundings{members: 2, home: "mini", usesFolder: usesFolder,
		machines: []machine{{name: "mini", ready: true, folder: sameFolder}, {name: "nas", ready: true, folder: nas}}}
}

func TestWhereACommandRuns(t *testing.T) {
	const short, long = "auto", ""
	piped, private := []string{request.Stdin}, ""
	lines := request.Request{List: request.List{Repeat: request.EachLine, Sources: piped}}
	with := func(o request.Request, change func(*request.Request)) request.Request { change(&o); return o }
	for name, c := range map[string]struct {
		o       request.Request
		s       *surroundings
		missing task.MissingWorkdir
		ttl     string
		require string
		notice  string
	}{
		"a list that names nothing here": {lines, cluster(noFolder, false), task.WorkdirPrivate, short, "", "nas lacks this folder and uses an empty one. To stay in this folder"},
		"another folder at the path":     {lines, cluster(ownFolder, false), task.WorkdirPrivate, short, "", "nas has its own folder"},
		"a machine that has not said":    {lines, cluster(unknownFolder, false), task.WorkdirPrivate, short, "", "nas may lack"},
		"a shared folder":                {lines, cluster(sameFolder, false), task.WorkdirPrivate, short, "", ""},
		"a list that needs the folder":   {lines, cluster(noFolder, true), task.WorkdirElsewhere, long, "", ""},
		"the same in a shared folder":    {lines, cluster(sameFolder, true), task.WorkdirElsewhere, short, "", ""},
		"--here":                         {with(lines, func(o *request.Request) { o.Place.Here = true }), cluster(ownFolder, false), task.WorkdirElsewhere, long, "node in (mini)", ""},
		"--here in a shared folder":      {with(lines, func(o *request.Request) { o.Place.Here = true }), cluster(sameFolder, false), task.WorkdirElsewhere, short, "node in (mini,nas)", ""},
		"--here without an answer":       {with(lines, func(o *request.Request) { o.Place.Here = true }), cluster(unknownFolder, false), task.WorkdirElsewhere, long, "node in (mini)", "leaves out nas"},
		"a private folder":               {with(lines, func(o *request.Request) { o.Place.Workdir = &private }), cluster(unknownFolder, false), "", short, "", ""},
		"files by --set":                 {with(lines, func(o *request.Request) { o.Set = map[string]string{"files": "."} }), cluster(unknownFolder, false), "", short, "", ""},
		"a single command":               {request.Request{}, cluster(sameFolder, false), task.WorkdirElsewhere, long, "", ""},
		"a single command elsewhere":     {request.Request{}, cluster(ownFolder, false), task.WorkdirElsewhere, long, "", "nas has its own folder"},
		"--on":                           {request.Request{Place: request.Place{On: "nas"}}, cluster(ownFolder, false), "", long, "node=nas", ""},
		"--all":                          {request.Request{List: request.List{Repeat: request.EachMachine}}, cluster(noFolder, true), task.WorkdirPrivate, long, "", "nas lacks"},
		"--all in their own folders":     {request.Request{List: request.List{Repeat: request.EachMachine}}, cluster(ownFolder, true), task.WorkdirPrivate, long, "", ""},
	} {
		c.o.Command, c.o.Dir = []string{"echo"}, t.TempDir()
		f, _, err := newFile(&c.o, &list{}, c.s)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		notice := f.notice(&c.o, c.s)
		if f.MissingWorkdir != c.missing || f.Lease.TTL != c.ttl || strings.Join(f.Placement.Require, " ") != c.require ||
			!strings.Contains(notice, c.notice) || (notice == "") != (c.notice == "") {
			t.Errorf("%s: %+v\n%s", name, f, notice)
		}
	}
}

func TestHereNeedsAMachineWithTheFolder(t *testing.T) {
	s := cluster(ownFolder, false)
	s.machines = s.machines[1:]
	if f, _, err := newFile(&request.Request{Command: []string{"ls"}, Dir: t.TempDir(), Place: request.Place{Here: true}}, &list{}, s); err == nil {
		t.Errorf("%+v", f)
	}
}

func TestFilesToCompare(t *testing.T) {
	files, lines, batches, rows := kindsOfLists(t)
	on := func(l typed) typed { l.Place.On = "nas"; return l }
	for _, c := range []struct {
		list typed
		line string
		want []string
	}{
		{lines, "sh¦-c¦cat in/{}.txt ${HOME}/{} > {.}.out", []string{itemVar, "in/" + itemVar + ".txt", "w.py"}},
		{lines, "x¦--in=my files/{}", []string{itemVar, "my files/" + itemVar, "w.py"}},
		{batches, "cat¦in/{+}", []string{itemVar, "in/" + itemVar, "w.py"}},
		{rows, "cat¦{name}", append(rows.list.columnVars(), "w.py")},
		{typed{}, "python3¦w.py", []string{"w.py"}},
		{on(files), "cat", []string{itemVar}},
		{on(lines), "cat", nil},
	} {
		s := cluster(ownFolder, true)
		c.list.Command, c.list.Dir = strings.Split(c.line, "¦"), t.TempDir()
		s.files = []string{"w.py"}
		f, _, err := newFile(&c.list.Request, &c.list.list, s)
		if err != nil {
			t.Fatal(err)
		}
		got := f.Placement.SameFiles
		lacks := func(path string) bool { return !slices.Contains(got, path) }
		isOutput := func(path string) bool { return strings.HasSuffix(path, ".out") || strings.Contains(path, "HOME") }
		if slices.ContainsFunc(c.want, lacks) || slices.ContainsFunc(got, isOutput) || c.list.Place.On != "" && len(got) != len(c.want) {
			t.Errorf("%s: %q", c.line, got)
		}
	}
}
