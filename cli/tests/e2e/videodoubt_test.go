//go:build e2e && linux

package e2e

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/report"
	"lanjobs/cli/tests/harness"
	"lanjobs/cli/tests/repo"
	"lanjobs/task/spec/runline"
	"lanjobs/task/system/systemtest/tier"
)

var printedCommand = regexp.MustCompile(`(?m)(?:` + string(report.RedoDoubtful+"|"+report.AcceptDoubtful) + `): lanjobs (.*)$`)

// runAndRead runs a line that must say some texts, and fail exactly if it names a doubt. It returns its last line, and the first command that it
// has printed.
func runAndRead(d *harness.Desk, line []string, says ...string) (last string, printed []string) {
	d.T.Helper()
	out, diag, code := d.Try(line...)
	wantCode := exit.Done
	if strings.Contains(diag, "in doubt") {
		wantCode = exit.Bad
	}
	for _, text := range says {
		if code != wantCode || !strings.Contains(diag, text) {
			d.T.Fatalf("%q: exit %d, want %d and %q\n%s%s", line, code, wantCode, text, out, diag)
		}
	}
	if match := printedCommand.FindStringSubmatch(diag); match != nil {
		printed, _ = runline.Split(match[1]) // the run of an empty line fails
	}
	diag = strings.TrimSpace(diag)
	return diag[strings.LastIndexByte(diag, '\n')+1:], printed
}

// The user does what lanjobs prints, and deletes the originals by the rule of the guide.
func TestProcVideoLosesNothingInAFolderThatFFmpegHasBegun(t *testing.T) {
	d := filmDesk(t, source{in: "My Videos", script: `mkdir "$1" Small; ff $(pic 2) $(tone 2) $h264 clip.mov
		ff -i clip.mov -c copy -movflags faststart fast.mp4 -c copy slow.mp4 -c copy tv.ts -c copy -t 0.8 Small/ctrl-c.mp4
		for name in done ctrl-c killed power-cut copied; do cp clip.mov "$1/$name.mov"; done
		cp fast.mp4 Small/done.mp4; head -c 9000 slow.mp4 >Small/killed.mp4; : >Small/power-cut.mp4
		head -c 9000 fast.mp4 >Small/copied.mp4; truncate -r fast.mp4 Small/copied.mp4
		ff $(pic 2) $h264 -crf 45 "$1/tight.mp4"; { cat tv.ts; head -c 50 tv.ts; } >"$1/tv.ts"
		touch -d 2019-05-05 "$1"/*`})
	line := []string{"run", "video", "My Videos", "output=Small", "preset=ultrafast"}
	doubts := []string{"ctrl-c.mp4 has only", "killed.mp4 does not play", "power-cut.mp4 is empty", "copied.mp4 has zeros", "may be cut off", "5 in doubt"}
	short, done := repo.ReadText(t, d.Home, "Small/ctrl-c.mp4"), repo.ReadText(t, d.Home, "Small/done.mp4")
	runAndRead(d, line, append(doubts, "adopted 1 result", `larger: "My Videos/tight.mp4"`, " larger than before")...)
	runAndRead(d, append(line, "-q"), doubts...)
	last, printed := runAndRead(d, line, doubts...)
	if !strings.HasSuffix(last, "5 in doubt, 2 up to date.") {
		t.Fatalf("the last line is %q", last)
	}
	_, printed = runAndRead(d, printed, "4 videos, ", "1 in doubt, 2 up to date.")
	runAndRead(d, printed, "no video was converted, 7 up to date.")
	runAndRead(d, line, "no video was converted, 7 up to date.")

	output(t, d.Home, "find", "My Videos", "-type", "f", "-delete")
	frames := output(t, d.Home, "sh", "-c", "for f in Small/*; do ffprobe -v error -count_frames -select_streams v -show_entries stream=nb_read_frames -of default=nw=1:nk=1 $f; done")
	if got := strings.Join(strings.Fields(string(frames)), " "); got != "50 50 50 50 50 50 50" {
		t.Errorf("the results have %s frames", got)
	}
	kept := output(t, d.Home, "sh", "-c", "ls Small/.lanjobs-replaced/*/ctrl-c.mp4")
	if repo.ReadText(t, d.Home, strings.TrimSpace(string(kept))) != short || repo.ReadText(t, d.Home, "Small/done.mp4") != done {
		t.Error("a file of the user's is lost")
	}

	if err := os.Truncate(d.Path("Small/killed.mp4"), 9000); err != nil {
		t.Fatal(err)
	}
	runAndRead(d, line, "Small/killed.mp4 is in doubt: it is cut off", "has no videos, 1 in doubt.")
}

func TestProcVideoComparesAResultWithEachKindOfOriginal(t *testing.T) {
	tier.Long(t)
	d := filmDesk(t, source{in: "V", script: `mkdir V S; ff $(pic 3) $(tone 3) $h264 clip.mov
		ff -i clip.mov -c copy mkv.mkv -c copy ts.ts -c copy flv.flv avi.avi wmv.wmv vob.vob -c copy -live 1 live.mkv \
			-c copy -movflags frag_keyframe+empty_moov fragments.mp4 -c copy whole.out.mp4 -c copy -t 2 short.out.mp4
		for f in mkv.mkv ts.ts flv.flv avi.avi wmv.wmv vob.vob live.mkv fragments.mp4; do for kind in whole short; do
			cp $f V/$kind-$f; cp $kind.out.mp4 S/$kind-${f%.*}.mp4
		done; done
		touch -d 2019-05-05 V/*`})
	exe, err := exec.LookPath("lanjobs")
	if err != nil {
		t.Fatal(err)
	}
	for path, counts := range map[string]string{os.Getenv("PATH"): "8 up to date, 8 in doubt", "/none": "6 up to date, 10 in doubt"} {
		plan := string(output(t, d.Home, "env", "HOME="+d.Home, "PATH="+path, exe, "run", "--dry-run", "--data-dir", "unused", "video", "V", "output=S"))
		if !strings.Contains(plan, counts) || strings.Count(plan, "in doubt V/short-") != 8 {
			t.Errorf("with PATH=%s, want %s\n%s", path, counts, plan)
		}
	}
}
