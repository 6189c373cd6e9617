//go:build e2e && linux

package e2e

import (
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"lanjobs/task/system/systemtest/tier"
)

// folderLine is a line for lanjobs, and one that does the same directly. $B is the folder of the machine b.
type folderLine struct {
	name, direct, through string
	says                  []string // what standard error must contain
	onlyIfBHasIt          bool     // the line needs a folder on b
}

// partFiles are twelve files, lists of them, and a script.
func partFiles() fstest.MapFS {
	files, names := fstest.MapFS{"tool.sh": {Data: []byte("#!/bin/sh\necho \"mine $1\"\n"), Mode: 0o755}}, ""
	for i := range 12 {
		name := fmt.Sprintf("part%02d.log", i+1)
		files[name], names = &fstest.MapFile{Data: fmt.Appendf(nil, "%d\n%d\n", i+1, i+2)}, names+name+"\n"
	}
	files["names.txt"] = &fstest.MapFile{Data: []byte(names)}
	files["t.csv"] = &fstest.MapFile{Data: []byte("file,n\n" + strings.ReplaceAll(names, "\n", ",1\n"))}
	return files
}

const (
	grepDirectly = `seq 12 | xargs -I {} sh -c 'grep -rlx {} | wc -l'`
	grepScript   = ` -k -- sh -c 'grep -rlx {} | wc -l'`
	toolDirectly = `seq 12 | xargs -n 1 ./tool.sh`
)

// namingLines name their files. So even with --workdir, they leave out a machine that has others.
var namingLines = []folderLine{
	{name: "lines name files", direct: `cat part*`, through: `lanjobs run --lines names.txt -k -- cat`},
	{name: "each", direct: `cat part*`, through: `lanjobs run --each 'part*' -k -- cat`},
	{name: "cells name files", direct: `cat part*`, through: `lanjobs run --csv t.csv -k -- cat {file}`},
	{name: "cells name files for a script", direct: `cat part*`, through: `lanjobs run --csv - -k -- sh -c 'cat < {file}' < t.csv`},
	{name: "items are parts of names", direct: `cat part*`, through: `seq -w 12 | lanjobs run --lines - -k -- cat part{}.log`},
	{name: "lines are absolute", direct: `cat part*`, through: `ls "$PWD"/part* | lanjobs run --lines - -k -- cat`},
	{name: "batches", direct: `cat part*`, through: `lanjobs run --lines names.txt --size 2 -k -- cat {+}`},
	{name: "files are changed in place", direct: `sed -i s/1/x/ part*`, through: `lanjobs run --csv t.csv -- sed -i s/1/x/ {file}`},

	{name: "the program is a script", direct: toolDirectly, through: `seq 12 | lanjobs run --lines - -k -- ./tool.sh`},
	{name: "an argument is a script", direct: toolDirectly, through: `seq 12 | lanjobs run --lines - -k -- sh tool.sh {}`},
	{name: "a script names a script", direct: toolDirectly, through: `seq 12 | lanjobs run --lines - -k -- sh -c './tool.sh {} | cat'`},
	{name: "shards run a script", direct: toolDirectly, through: `lanjobs run --shards 12 -k -- sh -c './tool.sh $((LANJOBS_SHARD + 1))'`},
	{name: "single commands read a file", direct: `cat part0[1-6].log`, through: `for f in part0[1-6].log; do lanjobs run -- cat $f; done`},
}

var folderLines = []folderLine{
	{name: "the folder is read but not named", direct: grepDirectly, through: `seq 12 | lanjobs run --lines -` + grepScript, says: []string{"b gets no tasks", "--anywhere"}},
	{name: "files are written", direct: `seq 12 | xargs -I {} touch new{}`, through: `seq 12 | lanjobs run --lines - -- touch new{}`},
	{name: "it is sent", direct: grepDirectly, through: `seq 12 | lanjobs run --lines - --files .` + grepScript},
	{name: "here", direct: grepDirectly, through: `seq 12 | lanjobs run --lines - --here` + grepScript},
	{name: "here, files are written", direct: `seq 12 | xargs -I {} touch new{}`, through: `seq 12 | lanjobs run --lines - --here -- touch new{}`},

	{name: "b lacks the program", direct: `seq 12 | xargs -n 1 basename`, through: `seq 12 | lanjobs run --anywhere --lines - -k -- basename`},
	{name: "b lacks the program of a script", direct: `seq 12 | xargs -n 1 basename`, through: `seq 12 | lanjobs run --anywhere --lines - -k -- sh -c 'basename {}'`},
	{name: "b lacks the program behind a wrapper", direct: `seq 12 | xargs -n 1 basename`, through: `seq 12 | lanjobs run --anywhere --lines - -k -- nice basename {}`},
	{name: "b lacks the program for sent files", direct: `for f in part*; do cut -c 1 $f > ${f%.log}.out; done`,
		through: `lanjobs run --each 'part*' --results '{.}.out' -- sh -c 'cut -c 1 {} > {.}.out'`},

	{name: "each is absolute", direct: `for f in part*; do cp $f ${f%.log}.out; done`,
		through: `lanjobs run --each "$PWD/part*" --results '{/.}.out' -- cp {} {/.}.out`},

	{name: "all use their own files", direct: `cat part01.log $B/part01.log | sort`, through: `lanjobs run --all -k -- cat part01.log | sort`, onlyIfBHasIt: true},
	{name: "on uses its own files", direct: `cat $B/part*`, through: `lanjobs run --on b --csv t.csv -k -- cat {file}`, onlyIfBHasIt: true},
	{name: "require uses its own script", direct: `seq 3 | xargs -n 1 $B/tool.sh`, through: `seq 3 | lanjobs run --require node=b --workdir . --lines - -k -- ./tool.sh`, onlyIfBHasIt: true},
}

// A line gives what it gives without lanjobs, although b has other files under the same names or lacks the folder.
func TestProcAnotherFolderChangesNoResult(t *testing.T) {
	tier.Long(t) // other tests check the same with other lines
	t.Parallel()
	m := machinesApart(t)
	other := otherFiles(partFiles())
	other["tool.sh"].Data = []byte("#!/bin/sh\necho \"else $1\"\n")
	lines := slices.Concat(namingLines, folderLines)
	for _, line := range namingLines {
		line.name += ", in the machines' own folders"
		line.through = strings.Replace(line.through, "lanjobs run", "lanjobs run --workdir .", 1)
		lines = append(lines, line)
	}
	for where, ofB := range map[string]fstest.MapFS{"b has another folder": other, "b lacks the folder": nil} {
		for _, line := range lines {
			if ofB != nil || !line.onlyIfBHasIt {
				t.Run(where+"/"+line.name, func(t *testing.T) { m.compareLines(t, line, partFiles(), ofB) })
			}
		}
	}
}

// compareLines runs both lines, each in a new folder, and compares what they print and leave. The files of b must stay as they are.
func (m *apart) compareLines(t *testing.T, line folderLine, ofA, ofB fstest.MapFS) {
	t.Helper()
	run := func(text string) (left map[string]string, said string) {
		dir := m.folder(t, ofA, ofB)
		c := typeLine(m.Lab, m.Nodes[0], dir, "B="+m.onB(dir)+"; "+text)
		if err := c.Wait(); err != nil {
			t.Errorf("%s: %v\n%s", text, err, &c.diag)
		}
		if changes, err := changesIn(m.onB(dir), ofB); len(changes) > 0 || (ofB == nil) != os.IsNotExist(err) {
			t.Errorf("%s\nhas changed the folder of b: %q, %v", text, changes, err)
		}
		left = takeFiles(t, dir)
		left["standard output"] = c.out.String()
		return left, c.diag.String()
	}
	got, said := run(line.through)
	for _, fact := range line.says {
		if !strings.Contains(said, fact) {
			t.Errorf("%s\ndoes not say %q: %s", line.through, fact, said)
		}
	}
	want, _ := run(line.direct)
	for name := range maps.Clone(want) {
		if text, there := got[name]; there && text == want[name] {
			delete(got, name)
			delete(want, name)
		}
	}
	if len(got)+len(want) > 0 {
		t.Errorf("%s\n%q\n%s\n%q\n%s", line.direct, want, line.through, got, said)
	}
}

// --here uses each machine that shares this folder, and none that only has equal files at that path.
func TestProcHereUsesTheMachinesThatShareTheFolder(t *testing.T) {
	t.Parallel()
	m := machinesApart(t, "c")
	dir := m.folder(t, partFiles(), partFiles())
	c := typeLine(m.Lab, m.Nodes[0], dir, `seq 12 | lanjobs run --lines - --here -k -- sh -c '`+m.meet(2)+`; echo $LANJOBS_NODE; touch new{}' | sort -u`)
	if err := c.Wait(); err != nil || c.out.String() != "a\nc\n" {
		t.Errorf("the machines were %q, want a and c: %v\n%s", &c.out, err, &c.diag)
	}
	changes, err := changesIn(dir, partFiles())
	made, _ := filepath.Glob(filepath.Join(dir, "new*"))
	if err != nil || len(made) != 12 || len(changes) != 12 {
		t.Errorf("the folder must have 12 new files, and nothing else: %q, %v", changes, err)
	}
}

// ownFolders are not compared, because no program may rely on what lanjobs keeps there.
var ownFolders = []string{".lanjobs-sync", ".lanjobs-replaced"}

// changesIn describes how the files in a folder differ from those that it had.
func changesIn(dir string, had fstest.MapFS) (changes []string, err error) {
	gone := maps.Clone(had)
	err = filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() && slices.Contains(ownFolders, d.Name()) {
			return fs.SkipDir
		}
		if d.IsDir() {
			return nil
		}
		name := strings.TrimPrefix(path, dir+"/")
		delete(gone, name)
		data, err := os.ReadFile(path)
		if before := had[name]; before == nil || string(before.Data) != string(data) {
			changes = append(changes, fmt.Sprintf("writes %q: %q", name, data))
		}
		return err
	})
	for _, name := range slices.Sorted(maps.Keys(gone)) {
		changes = append(changes, fmt.Sprintf("removes %q", name))
	}
	return changes, err
}
