package typed

import (
	"slices"
	"strings"
	"testing"

	"lanjobs/cli/commands/run/request"
	"lanjobs/task"
)

// cluster returns this machine, mini, with a machine nas that has a kind of folder.
func cluster(nas folderKind) *environment {
	return &environment{members: 2, home: "mini",
		machines: []machine{{name: "mini", ready: true, folder: sharedFolder}, {name: "nas", ready: true, folder: nas}}}
}

func TestWhereACommandRuns(t *testing.T) {
	const short, long, onlyMini = "auto", "", "node in (mini)"
	const elsewhere, private = task.WorkdirElsewhere, task.WorkdirPrivate
	for _, c := range []struct {
		flags   string
		s       *environment
		missing task.MissingWorkdir
		ttl     string
		require string
		checks  bool // the machines check WorkdirIsCallers
	}{
		{"--lines -", cluster(noFolder), elsewhere, long, onlyMini, true},
		{"--lines -", cluster(separateFolder), elsewhere, long, onlyMini, true},
		{"--lines -", cluster(unknownFolder), elsewhere, long, "", true},
		{"--lines -", cluster(sharedFolder), elsewhere, short, "", true},
		{"--lines - --require ssd", cluster(separateFolder), elsewhere, long, "ssd " + onlyMini, true},
		{"--lines - --here", cluster(unknownFolder), elsewhere, long, onlyMini, false},
		{"--lines - --here", cluster(sharedFolder), elsewhere, short, "node in (mini,nas)", false},
		{"--lines - --anywhere", cluster(noFolder), "", short, "", false},
		{"--lines - --set files=.", cluster(noFolder), "", short, "", false},
		{"--lines - --workdir .", cluster(separateFolder), elsewhere, short, "", false},
		{"--lines - --workdir ${LANJOBS_ITEM}", cluster(unknownFolder), "", short, "", false},
		{"--lines - --on nas", cluster(noFolder), elsewhere, long, "node=nas", false},
		{"", cluster(separateFolder), elsewhere, long, onlyMini, true},
		{"--attach", cluster(separateFolder), elsewhere, long, onlyMini, true},
		{"--detach --set schedule.every=1h", cluster(unknownFolder), elsewhere, long, onlyMini, false},
		{"--on nas", cluster(separateFolder), "", long, "node=nas", false},
		{"--all", cluster(noFolder), private, long, "", false},
	} {
		req, err := request.Parse(strings.Fields(c.flags+" -- echo"), request.Environment{Dir: t.TempDir()})
		if err != nil {
			t.Fatalf("%s: %v", c.flags, err)
		}
		f, _, err := newJobFile(req, &list{}, c.s)
		if err != nil {
			t.Fatalf("%s: %v", c.flags, err)
		}
		require := strings.Join(f.Placement.Require, " ")
		if f.MissingWorkdir != c.missing || f.Lease.TTL != c.ttl || require != c.require || f.folderRule.admitsUnproven != c.checks {
			t.Errorf("%s: got %q, %q, %q and %t, want %+v", c.flags, f.MissingWorkdir, f.Lease.TTL, require, f.folderRule.admitsUnproven, c)
		}
	}
}

func TestFilesToCompare(t *testing.T) {
	files, lines, batches, rows := kindsOfLists(t)
	on := func(l typed) typed { l.Place.On = "nas"; return l }
	for _, c := range []struct {
		list typed
		args string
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
		s := cluster(separateFolder)
		c.list.Command, c.list.Dir = strings.Split(c.args, "¦"), t.TempDir()
		s.files = []string{"w.py"}
		f, _, err := newJobFile(&c.list.Request, &c.list.list, s)
		if err != nil {
			t.Fatal(err)
		}
		got := f.Placement.SameFiles
		lacks := func(path string) bool { return !slices.Contains(got, path) }
		isOutput := func(path string) bool { return strings.HasSuffix(path, ".out") || strings.Contains(path, "HOME") }
		if slices.ContainsFunc(c.want, lacks) || slices.ContainsFunc(got, isOutput) || c.list.Place.On != "" && len(got) != len(c.want) {
			t.Errorf("%s: %q", c.args, got)
		}
	}
}
