//go:build e2e && linux

package e2e

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"lanjobs/cli/tests/harness"
	"lanjobs/task/system/systemtest"
	"lanjobs/task/system/systemtest/tier"
)

// filmDesk returns a machine without a node, on which a video lies.
func filmDesk(t *testing.T, s source) *harness.Desk {
	t.Helper()
	systemtest.NeedPrograms(t, "ffmpeg", "ffprobe")
	t.Parallel()
	d := harness.NewDesk(t, "lanjobs")
	s.make(t, d.Home)
	return d
}

// line returns the values with which the recipe encodes a source quickly, well, and in parts of one second.
func (s source) line() []string {
	line := []string{"./" + s.in, "output=" + s.out}
	for value := range strings.FieldsSeq(s.values + " preset=veryfast crf=10 part=1s") {
		name, _, _ := strings.Cut(value, "=")
		if !slices.ContainsFunc(line, func(given string) bool { return strings.HasPrefix(given, name+"=") }) {
			line = append(line, value)
		}
	}
	return line
}

// chosenSources returns all sources, or below the tier slow one for each of the beginnings of a name.
func chosenSources(t *testing.T, short ...string) (chosen []source) {
	if tier.PlaysSlow(t) {
		return sources
	}
	for _, name := range short {
		i := slices.IndexFunc(sources, func(s source) bool { return strings.HasPrefix(s.name, name) })
		if i < 0 {
			t.Fatalf("no source's name begins with %q", name)
		}
		chosen = append(chosen, sources[i])
	}
	return chosen
}

func TestProcFilmIsThatOfADirectEncode(t *testing.T) {
	t.Parallel()
	for _, s := range chosenSources(t, "a phone", "a disc", "HDR", "TV: interlaced", "TV: the clock jumps", "one frame") {
		t.Run(s.name, func(t *testing.T) {
			d := filmDesk(t, s)
			out, diag, code := d.Try(append([]string{"run", "film"}, s.line()...)...)
			loses := regexp.MustCompile("does not keep|cannot hold").MatchString(out + diag)
			if code != 0 || !strings.Contains(out+diag, s.says) || loses && s.says == "" {
				t.Fatalf("exit %d, want 0 and the note %q\n%s%s", code, s.says, out, diag)
			}
			s.sameAsDirect(t, d.Home)
		})
	}
}

func TestProcFilmOfAnotherKindBecomesMKV(t *testing.T) {
	tier.Long(t)
	s := source{in: "in.webm", out: "in-small.mkv", script: `ff $(pic 1) $(tone 1) -c:v libvpx -b:v 1M -c:a libvorbis "$1"`}
	d := filmDesk(t, s)
	d.Must("run", "film", s.in, "crf=10")
	s.sameAsDirect(t, d.Home)
}

// ffmpeg 5 drops this in a direct encode.
func TestProcFilmKeepsTheBrightnessOfHDR(t *testing.T) {
	tier.Long(t)
	s := source{in: "in.mkv", out: "in-small.mkv", script: `ff $(pic 2) -pix_fmt yuv420p10le -c:v libx265 -preset ultrafast \
		-x265-params 'log-level=error:master-display=G(13250,34500)B(7500,3000)R(34000,16000)WP(15635,16450)L(10000000,1):max-cll=1000,400' "$1"`}
	d := filmDesk(t, s)
	d.Must("run", "film", s.in, "codec=libx265", "preset=ultrafast", "part=1s")
	frames := string(output(t, d.Home, "ffprobe", "-v", "error", "-show_frames", s.out))
	for _, want := range []string{"red_x=34000/50000", "white_point_y=16450/50000", "max_luminance=10000000/10000", "max_average=400"} {
		if n := strings.Count(frames, want); n < 50 {
			t.Errorf("%d of 50 frames have %s", n, want)
		}
	}
}

func TestProcFilmRefusesBeforeItEncodes(t *testing.T) {
	tier.Long(t)
	t.Parallel()
	for _, s := range []source{
		{name: "text", in: "in.mp4", out: "out.mp4", says: "is not a video", script: `echo hello >"$1"`},
		{name: "sound with cover art", in: "in.mp3", out: "out.mkv", says: "no video stream",
			script: `ff $(tone 1) $(pic 0.04) -map 0 -map 1 -c:v mjpeg -disposition:v attached_pic "$1"`},
		{name: "an unknown kind of result", in: "in.mkv", out: "out.avi", says: "output=NAME.mkv", script: `ff $(pic 1) "$1"`},
		{name: "a crf that the encoder would lower", in: "in.mkv", out: "out.mkv", values: "crf=60", says: "at most 51", script: `ff $(pic 1) "$1"`},
		{name: "picture subtitles into MP4", in: "in.mkv", out: "out.mp4", says: "cannot hold stream 1 (subtitle",
			script: `pgs >words.sup; ff $(pic 3) -i words.sup -map 0 -map 1 -c:s copy "$1"`},
	} {
		t.Run(s.name, func(t *testing.T) {
			s.mustFail(t, filmDesk(t, s), "film", "plan/0 | ")
		})
	}
}

// Each case makes ffmpeg faulty in one stage.
func TestProcFilmNoticesAWrongResult(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ name, fault, stage, says string }{
		{"a part lacks a frame", `swap ,split ,select=n-5,split`, "encode", "does not have its 25 frames"},
		{"a part has no frame", `swap ,split ,select=0,split`, "encode", "does not have its 25 frames"},
		{"a part is late", `sed -i 's/duration 1.00/duration 1.02/' _video/part/list`, "join", "frame 26 is at"},
		{"the picture is late", `swap concat 'concat -itsoffset 0.2'`, "join", "stream 1 ends at"},
		{"the chapters are missing", `swap matroska 'matroska -map_chapters -1'`, "join", "chapters"},
		{"the shape is wrong", `swap matroska 'matroska -aspect 2'`, "join", "its video stream is"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := source{in: "in.mkv", out: "out.mkv", says: c.says, script: `ff $(pic 2) $(tone 2) -i chapters -map_chapters 2 $h264 -c:a ac3 "$1"`}
			d := filmDesk(t, s)
			path := pathWith(t, `[ $LANJOBS_STAGE != `+c.stage+` ] || `+c.fault+`; exec $real "$@"`, "ffmpeg")
			s.mustFail(t, d, "film", c.stage+"/", "--set", path, "--set", "retry.attempts=1")
		})
	}
}

// mustFail runs a job file. It must leave no result, and a stage must print what the source says.
func (s source) mustFail(t *testing.T, d *harness.Desk, file, stage string, flags ...string) {
	t.Helper()
	out, diag, code := d.Try(slices.Concat([]string{"run", file}, s.line(), flags)...)
	said := regexp.MustCompile(regexp.QuoteMeta(stage) + ".*" + regexp.QuoteMeta(s.says)).MatchString(out + diag)
	if _, err := os.Stat(d.Path(s.out)); code != 1 || !said || err == nil {
		t.Errorf("exit %d, want 1, no result, and %q from %s\n%s%s", code, s.says, stage, out, diag)
	}
}

// edited replaces pairs of texts, each of which must be there.
func edited(t *testing.T, text string, oldAndNew ...string) string {
	t.Helper()
	for pair := range slices.Chunk(oldAndNew, 2) {
		if !strings.Contains(text, pair[0]) {
			t.Fatalf("the recipe has no %q", pair[0])
		}
		text = strings.Replace(text, pair[0], pair[1], 1)
	}
	return text
}
