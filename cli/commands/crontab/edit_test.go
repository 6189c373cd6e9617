package crontab

import (
	"os/exec"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/spec/jobfile"
	"lanjobs/task/spec/origin"
	"lanjobs/task/spec/revise"
	"lanjobs/task/spec/runline"
	"lanjobs/task/system/systemtest"
	"lanjobs/task/text/paste"
)

// pasteEdits applies the edits in the notes of a plan, and returns how many there are.
func (h *house) pasteEdits(t *testing.T, p plan) (count int) {
	t.Helper()
	if runtime.GOOS == "windows" {
		t.Skip("the edit is printed for PowerShell, and pasteEdits reads it as sh does")
	}
	for _, piece := range paste.Split(p.notes()) {
		if !piece.IsCommand {
			continue
		}
		words, err := runline.Split(piece.Text)
		if err != nil {
			t.Fatal(err)
		}
		name := words[3]
		var values []string
		for flag := range slices.Chunk(words[4:], 2) {
			if flag[0] == "--schedule" {
				flag[1] = "schedule.cron=" + flag[1]
			}
			values = append(values, flag[1])
		}
		h.edit(t, name, values...)
		count++
	}
	return count
}

// edit changes a schedule by values of --set.
func (h *house) edit(t *testing.T, name string, values ...string) {
	t.Helper()
	set, _ := jobfile.ParseSet(values, jobfile.Environment{})
	edited, err := revise.Apply(h.specs[name], revise.Change{Set: set})
	if err != nil {
		t.Fatalf("editing %s with %q: %v", name, values, err)
	}
	h.specs[name] = edited
}

func (h *house) script(name string) string {
	words := h.specs[name].Stages[0].Command
	script, _ := task.Literal(words[len(words)-1])
	return script
}

func TestLineWhoseExitCodeMisleadsIsImportedAsItIs(t *testing.T) {
	const line = "[ -d /mnt ] && backup"
	h := newHouse()
	p := h.add("@daily " + line)
	if got := h.script(p.items[0].Schedule); got != line {
		t.Errorf("the script is %s, want %s", got, line)
	}
}

func TestDaemonOutlivesItsRun(t *testing.T) {
	const keepAlive = "cd / && pgrep x || nohup backup &"
	const crontab = "@daily " + keepAlive + "\n@daily rsync"
	h := newHouse()
	h.add(crontab)
	h.edit(t, "backup-nas", "leave_running=false", setCommand([]string{"/bin/sh", "-c", origin.WaitAlways + keepAlive})[1]) // as 0.7.0 has imported them
	h.edit(t, "rsync-nas", "leave_running=false")

	p := h.expect(t, crontab, "exists backup-nas, exists rsync-nas")
	if edits := h.pasteEdits(t, p); edits != 1 || !p.items[1].lacksLeave {
		t.Errorf("%d edits: %s", edits, p.notes())
	}
	fresh := newHouse()
	if notes := strings.TrimSpace(fresh.add(crontab).notes() + h.add(crontab).notes()); notes != "" {
		t.Errorf("notes: %s", notes)
	}
	for _, h := range []*house{h, fresh} {
		if !h.specs["backup-nas"].Stages[0].LeaveRunning || h.script("backup-nas") != keepAlive {
			t.Errorf("%+v", h.specs["backup-nas"].Stages[0])
		}
	}
}

// The end of a run that has failed stops what the run has left behind.
func TestRunThatFailsWaitsForItsBackground(t *testing.T) {
	systemtest.NeedPrograms(t, "sh")
	const line = "true & (exit $1)"
	h := newHouse()
	name := h.add("@daily " + line).items[0].spec.Name
	for code, want := range map[int]string{0: "", 3: "waits\n"} {
		cmd := exec.Command("sh", "-c", "wait() { echo waits; }; "+h.script(name), "sh", strconv.Itoa(code))
		out, _ := cmd.CombinedOutput()
		if got := cmd.ProcessState.ExitCode(); got != code || string(out) != want {
			t.Errorf("%s: exit %d and %q, want %d and %q", h.script(name), got, out, code, want)
		}
	}
	if shown := origin.Of(h.specs[name]).Summary(); shown != line {
		t.Errorf("the schedule shows %s", shown)
	}

	h.specs[name].Stages[0].Command[2] = line // as 0.8.0 has imported it
	if notes := h.add("@daily " + line).notes(); !strings.Contains(notes, "|| wait") {
		t.Errorf("notes: %s", notes)
	}
}

func TestOnlyALineThatGoesOnAfterItsBackgroundCanFailBesideIt(t *testing.T) {
	for script, want := range map[string]bool{"a & b": true, "for i in 1 2; do a & done; b": true, "a; b &": false, "pgrep a || (a &)": false,
		"a & b & wait": false, "a & b | c &": false, "a && b": false, "pgrep a || nohup a &": false, "for i in 1 2; do a & done": false,
		"a & b || exit 1; wait": true, "set -e; a & b; wait": true, "a & b || exit 1; c &": true, "for i in 1 2; do b || exit; a & done": true} {
		if goesOnAfterBackground(script) != want {
			t.Errorf("%s: want %v", script, want)
		}
	}
}

func TestLineThatWasTakenForCronieKeepsItsSchedule(t *testing.T) {
	const crontab = "0 3 */2 * * backup $(date +%F)\n0 4 * * * rsync a \\\n b"
	h := newHouse()
	h.dialect = cronie
	h.expect(t, crontab, "new backup-nas, new rsync-a-nas, refused")
	h.edit(t, "backup-nas", "leave_running=false") // as 0.7.0 has imported it
	h.dialect = busyBox
	h.pasteEdits(t, h.expect(t, crontab, "exists backup-nas, exists rsync-a-nas"))
	s := h.specs["backup-nas"].Schedule
	if h.script("backup-nas") != "backup $(date +%F)" || h.script("rsync-a-nas") != "rsync a  b" || s.Cron != "0 3 2-31/2 * *" || s.Overlap != task.OverlapSkip {
		t.Errorf("%s, %s, %+v", h.script("backup-nas"), h.script("rsync-a-nas"), s)
	}
	if notes := strings.TrimSpace(h.expect(t, crontab, "exists backup-nas, exists rsync-a-nas").notes()); notes != "" {
		t.Errorf("notes: %s", notes)
	}
}
