//go:build e2e && linux

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"lanjobs/cli/tests/harness"
	"lanjobs/task"
	"lanjobs/task/system/systemtest"
)

// Each script has mounts of its own. The node does not see them, and needs none of them.
func TestProcFoldersOnDisksThatFail(t *testing.T) {
	systemtest.NeedPrograms(t, "unshare", "setpriv", "ffmpeg", "ffprobe")
	if os.Getuid() != 0 {
		t.Skip("needs root")
	}
	t.Parallel()
	l := harness.NewLab(t)
	l.Add("a", fmt.Sprintf("127.0.0.1:%d", l.Port)).Wrap = []string{"sh", "-c", `exec "$@" --slots 16`, "sh"}
	l.Start()
	// Without these capabilities, root obeys the modes of files.
	const prepare = `mkdir in usb; echo a > in/a.txt; echo b > in/b.txt
		limited() { setpriv --bounding-set=-dac_override,-dac_read_search "$@"; }
		line() { $as lanjobs run --sync --each 'in/**' --results 'usb/out/{}' "$@" -- sh -c "echo >> $PWD/ran; cp {} usb/out/{}"; }
		clip() { mkdir -p "$(dirname "$1")"; ffmpeg -v error -f lavfi -i testsrc2=s=64x48:d=0.3 "$1"; }
		`
	for name, test := range map[string]struct{ script, want string }{
		"not mounted": {`mount -t tmpfs none usb; line; rm -r usb/out; line; wc -l < ran
			umount usb; line 2>&1 | grep -c 'not mounted'; ls usb; wc -l < ran`,
			"4\n1\n4\n"},
		"full": {`mount -t tmpfs -o size=1m none usb; head -c 600000 /dev/urandom | tee in/large > usb/other
			for i in 1 2; do line 2>&1 | grep -c 'is full'; done; cat usb/out/in/*.txt
			rm usb/other; line; cmp in/large usb/out/in/large; wc -l < ran`,
			"1\n1\na\nb\n3\n"},
		"full, and moved": {`clip V/a.mov; mount -t tmpfs -o size=24k none usb; head -c 16000 /dev/urandom > usb/other
			video() { lanjobs run video V output=$1 crf=0 --set name=moved; }
			video usb/Small 2>&1 | grep -c 'is full'; cp -r usb/Small Larger; video Larger; ls Larger; lanjobs ls | grep -c ^moved`,
			"1\na.mp4\n1\n"},
		"subfolder on another disk": {`mkdir -p usb/out/in; mount -t tmpfs none usb/out/in; line; echo second > in/a.txt; line
			cat usb/out/in/a.txt usb/out/in/.lanjobs-replaced/*/a.txt
			line --keep-replaced 0; ls -A usb/out/in`,
			"second\na\na.txt\nb.txt\n"},
		"read-only": {`mkdir -p in/sub usb/out/in/sub; echo c > in/sub/c.txt; chmod 555 usb/out/in/sub; as=limited
			line 2>&1 | grep -c 'c.txt failed: .*writable'; wc -l < ran; chmod 755 usb/out/in/sub; line; wc -l < ran`,
			"1\n2\n3\n"},
		"closed": {`mkdir -m 0 in/@Recycle; as=limited; line; echo $?; mkdir -m 0 in/secret; line; echo $?; wc -l < ran`,
			"0\n1\n2\n"},
		"closed videos": {`clip V/a.mov; mkdir -m 0 V/secret
			limited lanjobs run video V; echo $?; limited lanjobs run video V exclude=secret; echo $?; ls V-small`,
			"1\n0\na.mp4\n"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := typeLine(l, l.Nodes[0], t.TempDir(), "unshare --mount bash <<'END'\n{ "+prepare+test.script+"\n} </dev/null\nEND")
			if err := c.Wait(); err != nil || c.out.String() != test.want {
				t.Errorf("printed %q, want %q: %v\n%s", &c.out, test.want, err, &c.diag)
			}
		})
	}
}

func TestProcScheduledSyncSharesItsRecordWithTheTypedLine(t *testing.T) {
	l := newScheduleLab(t)
	l.put("in/a", "1")
	line := func(name, text string) []string {
		script := fmt.Sprintf("printf x >>'%s/ran'; echo %s >out/{/}.%[2]s", l.Dir, text)
		return []string{"--name", name, "--sync", "--each", "in/*", "--results", "out/*", "--", "sh", "-c", script}
	}
	l.Must(l.n, append([]string{"run"}, line("one", "x")...)...)
	l.schedule(line("one", "x")...)
	l.schedule(line("two", "y")...)
	for range 2 {
		l.trigger("one", task.JobSucceeded)
		l.trigger("two", task.JobSucceeded)
	}
	l.wantText("ran", "xx")
}

func TestProcScheduleShowsTheReplacedFiles(t *testing.T) {
	l := newScheduleLab(t)
	name := l.schedule("--sync", "--keep-replaced", "30d", "--each", "in/*", "--results", "out/{/}", "--", "cp", "{}", "out/{/}")
	for _, text := range []string{"first", "second"} {
		l.put("in/a", text)
		l.trigger(name, task.JobSucceeded)
	}
	l.Want(l.n, 0, "1 file (5 B) kept in .lanjobs-replaced", "schedule", "show", name)
	if err := os.Remove(l.Dir + "/in/a"); err != nil {
		t.Fatal(err)
	}
	l.trigger(name, task.JobSucceeded)
	if files := l.view(name).Files; files == nil || *files != (task.FileCounts{Replaced: 1, ReplacedBytes: 5}) {
		t.Errorf("without sources, the schedule counts %+v", files)
	}
}

func TestProcScheduleWithForceLetsItsReplacedFilesExpire(t *testing.T) {
	l := newScheduleLab(t)
	l.put("in/a", "")
	name := l.schedule("--force", "--keep-replaced", "30d", "--files", "in", "--results", "all", "--", "sh", "-c", "cat in/* > all")
	for _, text := range []string{"first", "second"} {
		l.put("in/a", text)
		l.trigger(name, task.JobSucceeded)
	}
	l.Want(l.n, 0, "1 file (5 B) kept in .lanjobs-replaced", "schedule", "show", name)
	days, _ := filepath.Glob(l.Dir + "/.lanjobs-replaced/*")
	if err := os.Rename(days[0], l.Dir+"/.lanjobs-replaced/2021-01-01"); err != nil {
		t.Fatal(err)
	}
	l.put("in/a", "third")
	l.trigger(name, task.JobSucceeded)
	if kept := l.view(name).Replaced; kept == nil || kept.Files != 1 || kept.Bytes != int64(len("second")) {
		t.Errorf("the schedule keeps %+v, want only the second result", kept)
	}
}
