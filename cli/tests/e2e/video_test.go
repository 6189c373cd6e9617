//go:build e2e && linux

package e2e

import (
	"bytes"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"lanjobs/cli/tests/harness"
	"lanjobs/task"
	"lanjobs/task/system/systemtest"
)

// convert runs a recipe, which must succeed and print what the source says. It returns all that was printed.
func (s source) convert(t *testing.T, d *harness.Desk, recipe string, more ...string) string {
	t.Helper()
	out, diag, code := d.Try(slices.Concat([]string{"run", recipe}, s.line(), more)...)
	if code != 0 || !strings.Contains(out+diag, s.says) {
		t.Fatalf("exit %d, want 0 and the note %q\n%s%s", code, s.says, out, diag)
	}
	return out + diag
}

func TestProcVideoIsThatOfADirectEncode(t *testing.T) {
	t.Parallel()
	for _, s := range []source{
		{name: "an old camera", in: "in.avi", out: "out.mp4", says: "converted to aac", direct: "-vf scale=out_range=tv,format=yuv420p -c:a aac",
			script: `ff $(pic 2) $(tone 2) -c:v mjpeg -q:v 2 -pix_fmt yuvj422p -c:a pcm_s16le "$1"`},
		{name: "upright, filtered and smaller", in: "in.mp4", out: "out.mp4", values: "resolution=32 filter=tmix=3,hflip", says: " became ",
			direct: "-vf tmix=3,hflip,scale=32:48", script: `ff $(pic 2) $h264 "$1"; turn "$1" '0 1 0 -1 0'`},
		{name: "interlaced TV", in: "in.ts", out: "out.mp4", says: "deinterlaced",
			direct: "-vf bwdif=0", script: `ff $(pic 2) -vf setfield=tff -flags +ildct+ilme $h264 "$1"`},
	} {
		t.Run(s.name, func(t *testing.T) {
			d := filmDesk(t, s)
			s.convert(t, d, "video", "options=-x264-params 'ref=2' -tune film")
			s.sameAsDirect(t, d.Home)
			file, _ := os.ReadFile(d.Path(s.out))
			if bytes.Index(file, []byte("moov")) > bytes.Index(file, []byte("mdat")) || !bytes.Contains(file, []byte(" ref=2 deblock=1:-1:-1")) {
				t.Error("the index is not at the start, or the encoder has not got its options")
			}
		})
	}
}

func TestProcVideoRefusesBeforeItEncodes(t *testing.T) {
	t.Parallel()
	for _, s := range []source{
		{name: "half a file", in: "in.mkv", out: "out.mp4", says: "allow_incomplete=true", script: `ff $(pic 2) $h264 "$1"; truncate -s 9000 "$1"`},
		{name: "another frame rate", in: "in.mkv", out: "out.mp4", values: "filter=fps=10", says: "times of the frames", script: `ff $(pic 1) $h264 "$1"`},
	} {
		t.Run(s.name, func(t *testing.T) { s.mustFail(t, filmDesk(t, s), "video", "plan/0 | ") })
	}
}

// The encoder of the first part writes other headers, as another version of x265 may.
func TestProcVideoPromisesOneSetOfHEVCHeadersOnlyIfItHasOne(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ recipe, values, says, tag string }{{"video", "", "encodes some again", "hvc1"}, {"film", "codec=libx265", "may refuse", "hev1"}} {
		t.Run(c.recipe, func(t *testing.T) {
			s := source{in: "in.mov", out: "out.mp4", values: c.values, says: c.says, direct: "-c:v:0 libx265 -x265-params log-level=error",
				script: `ff $(pic 1.2) -pix_fmt yuv420p10le $h264 "$1"`}
			d := filmDesk(t, s)
			s.convert(t, d, c.recipe, "--set", pathWith(t, `[ $LANJOBS_STAGE$LANJOBS_SHARD != encode0 ] || swap log-level sao=0:log-level; exec $real "$@"`, "ffmpeg"))
			s.sameAsDirect(t, d.Home)
			if facts := output(t, d.Home, "ffprobe", "-show_streams", s.out); !bytes.Contains(facts, []byte("codec_tag_string="+c.tag)) {
				t.Errorf("want the tag %s:\n%s", c.tag, facts)
			}
		})
	}
}

// A phone's clip: HDR, upright, with its own tags, and with black edges that its container tells players to cut off. Each version of ffmpeg
// plans once and joins once, and they take turns at the parts.
func TestProcVideoFromTwoVersionsOfFFmpeg(t *testing.T) {
	other := otherFFmpeg(t)
	s := source{in: "in.mov", out: "out.mp4", script: `ff -f lavfi -i color=white:s=96x64:d=2 $(tone 2) -vf pad=112:80:16:16 -pix_fmt yuv420p10le $h264 -c:a aac \
			-movflags use_metadata_tags -metadata camera=x -metadata creation_time=2026-07-01T10:00:00Z "$1"
		perl -0777 -pi -e 'for $box (qw(moov trak mdia minf stbl stsd avc1)) { $at = index($_, $box, $at || rindex $_, "moov") - 4;
			substr($_, $at, 4) = pack "N", 40 + unpack "N", substr $_, $at, 4 } substr($_, $at + 86, 0) = pack "Na4N8", 40, "clap", 96, 1, 64, 1, 8, 1, 8, 1' "$1"
		turn "$1" '0 1 0 -1 0'`}
	for _, stage := range []string{"plan", "join"} {
		t.Run(stage, func(t *testing.T) {
			d := filmDesk(t, s)
			script := fmt.Sprintf(`case $LANJOBS_STAGE$LANJOBS_SHARD in %s0 | encode1) real=%s/${0##*/}; esac; exec $real "$@"`, stage, other)
			if said := s.convert(t, d, "video", "--set", pathWith(t, script, "ffmpeg", "ffprobe")); strings.Contains(said, "does not keep") {
				t.Error(said)
			} else if strings.Contains(said, "different HEVC") {
				t.Log("the two encoders write different headers")
			}
			facts := string(output(t, d.Home, other+"/ffprobe", "-show_streams", "-show_format", s.out))
			if !strings.Contains(facts, "=hvc1") || !strings.Contains(facts, "creation_time=2026") || strings.Contains(facts, "Z;2026") {
				t.Errorf("want hvc1, and the date once:\n%s", facts)
			}
			light := output(t, d.Home, "ffmpeg", "-xerror", "-i", s.out, "-vf", "scale=1:1:flags=area", "-pix_fmt", "gray", "-f", "rawvideo", "-")
			isCropped := strings.Contains(facts, "\nwidth=64")
			if len(light) != 50 || slices.Max(light)-slices.Min(light) > 3 || isCropped != (light[0] > 250) {
				t.Errorf("the frames are not framed alike (cropped: %v); their brightness is %v", isCropped, light)
			}
		})
	}
}

func TestProcVideoPartsReportTheirProgress(t *testing.T) {
	s := source{in: "in.mkv", out: "out.mp4", script: `ff $(pic 1) $h264 "$1"`}
	l := filmLab(t, s, "a")
	a := l.Node("a")
	withFFmpeg(l, a, `$real "$@" || exit; [ $LANJOBS_STAGE != encode ] || exec sleep 3600`)
	id := l.Must(a, append([]string{"submit", "-q", "video"}, s.line()...)...)
	l.WaitFor(filmPatience, "the part shows its frames", func() bool { return strings.Contains(l.Must(a, "show", id, "--shards"), "25/25") })
	l.Must(a, "cancel", id)
}

// A stored job with the film of 0.5.0 can be updated and runs, while a machine with that release is still off.
func TestProcStoredFilmRunsAfterAnUpgrade(t *testing.T) {
	systemtest.NeedPrograms(t, "ffmpeg", "ffprobe")
	t.Parallel()
	s := source{in: "in.mkv", out: "out.mkv", script: `ff $(pic 2) $h264 "$1"`}
	l := clusterOf(t, harness.Release(t, harness.NewestBelow(t, task.Speeds.Level)))
	b := l.Node("b")
	s.make(t, l.Dir)
	old := l.Using(b.Exe)
	stored := old.Must(b, append([]string{"submit", "-q", "film", "--set", "stages.plan.placement.require=node=nobody"}, s.line()...)...)
	old.Must(b, "cancel", stored)
	upgradeWithout(l, l.Node("c"))

	l.Must(b, "retry", stored, "--update", "--set", "stages.plan.placement.require=node=b")
	l.Becomes(b, stored, task.JobSucceeded)
	l.Must(b, "get", stored)
	s.sameAsDirect(t, l.Dir)
}
