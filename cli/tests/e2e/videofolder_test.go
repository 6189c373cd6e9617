//go:build e2e && linux

package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/systemtest"
	"lanjobs/task/system/systemtest/tier"
)

func TestProcVideoKeepsAFolderConverted(t *testing.T) {
	d := filmDesk(t, source{in: "V", script: `mkdir -p V/sub; pgs >words.sup; cd V
		ff $(pic 1) $(tone 1) $h264 a.mov; ff $(pic 0.8) $h264 a.mp4; ff $(pic 4) $h264 'sub/-long [$1] %d.mkv'
		ff $(pic 2) -i ../words.sup -map 0 -map 1 -c:s copy sub/disc.mkv
		head -c 9000 sub/-long* >half.mkv; echo text | tee bad.mp4 ._a.mov >a.jpg
		touch -d 2019-05-05 a.mov sub/*`})
	run := func(want int, more string, says ...string) {
		t.Helper()
		out, diag, code := d.Try(strings.Fields("run video V output=V/Small preset=veryfast part=3s " + more)...)
		for _, text := range says {
			if code != want || !strings.Contains(diag, text) {
				t.Fatalf("exit %d, want %d and %q\n%s%s", code, want, text, out, diag)
			}
		}
	}
	run(1, "crf=10", "4 videos, ", " became ", "2 failed", "not videos: V/a.jpg", "half.mkv is incomplete")
	long := source{in: "V/sub/-long [$1] %d.mkv", out: "V/Small/sub/-long [$1] %d.mp4"}
	long.sameAsDirect(t, d.Home)
	for _, name := range []string{long.out, "V/Small/a.mov.mp4", "V/Small/sub/disc.mkv"} {
		if info, err := os.Stat(d.Path(name)); err != nil || info.ModTime().Year() != 2019 {
			t.Errorf("%s lacks the date of its original: %v", name, err)
		}
	}
	output(t, d.Home, "rm", "-r", "V/half.mkv", "V/bad.mp4", "V/sub")
	run(0, "crf=10", "2 up to date")
	run(0, "crf=30", "2 videos, ")
}

func TestProcVideoEncodesAnOrdinaryClipWithOneFFmpeg(t *testing.T) {
	tier.Long(t)
	t.Parallel()
	for _, s := range sources {
		if !strings.HasPrefix(s.name, "a phone") && !strings.HasPrefix(s.name, "a clip") && !strings.HasPrefix(s.name, "HDR") {
			continue
		}
		t.Run(s.name, func(t *testing.T) {
			s.in, s.out, s.script = "V/"+s.in, "V-small/in.mp4", "mkdir V; "+s.script
			d, starts := filmDesk(t, s), filepath.Join(t.TempDir(), "starts")
			d.Must("run", "video", "V", "preset=veryfast", "crf=10", "--set", pathWith(t, `echo >>'`+starts+`'; exec $real "$@"`, "ffmpeg"))
			s.sameAsDirect(t, d.Home)
			if lines, _ := os.ReadFile(starts); len(lines) != 1 {
				t.Errorf("ffmpeg has started %d times", len(lines))
			}
		})
	}
}

func TestProcVideoChecksAClipToo(t *testing.T) {
	d := filmDesk(t, source{in: "V/a.mp4", script: `mkdir V; ff $(pic 1) $h264 "$1"`})
	d.Must("run", "video", "V", "crf=10", "--set", pathWith(t, `swap null select=n-5; exec $real "$@"`, "ffmpeg"))
	source{in: "V/a.mp4", out: "V-small/a.mp4"}.sameAsDirect(t, d.Home)
}

func TestProcVideoOnAScheduleConvertsWhatArrives(t *testing.T) {
	tier.Long(t)
	systemtest.NeedPrograms(t, "ffmpeg", "ffprobe")
	l := newScheduleLab(t)
	name := l.schedule("video", "in", "output=Small", "preset=veryfast", "crf=10")
	for i, stem := range []string{"first", "second"} {
		s := source{in: "in/" + stem + ".mov", out: "Small/" + stem + ".mp4", script: `ff $(pic 1) $h264 "$1"; touch -d 2019-05-05 "$1"`}
		s.make(t, l.Dir)
		id := l.trigger(name, task.JobSucceeded)
		s.sameAsDirect(t, l.Dir)
		l.Want(l.n, 0, "1 video, ", "logs", id)
		if files := l.view(name).Files; files == nil || *files != (task.FileCounts{Done: i + 1}) {
			t.Errorf("after the %s video, the schedule counts %+v", stem, files)
		}
	}
}

func TestProcVideoStageInAWorkdirLeavesTheOriginal(t *testing.T) {
	d := filmDesk(t, source{in: "bad.mp4", script: `echo no video >"$1"`})
	_, diag, code := d.Try("run", "--", "env", "LANJOBS_PARAM_INPUT=bad.mp4", "LANJOBS_PARAM_OUTPUT=out.mp4", "lanjobs", "task", "video", "plan")
	if text, _ := os.ReadFile(d.Path("bad.mp4")); code != 1 || !strings.Contains(diag, "exit 65") || string(text) != "no video\n" {
		t.Errorf("exit %d, and the original has %q\n%s", code, text, diag)
	}
}
