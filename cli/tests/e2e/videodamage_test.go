//go:build e2e && linux

package e2e

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"lanjobs/cli/tests/harness"
	"lanjobs/task/system/systemtest/tier"
)

// damageTools adds to filmTools. "spoil FILE WITH FROM TO [UNIT]" puts zeros, garbage or nothing between two percentages of a file.
const damageTools = `
spoil() { perl -0777 -pi -e 'BEGIN { ($with, $from, $to, $unit) = splice @ARGV, 0, 4; srand 1 }
  $size = length; ($from, $to) = map { $unit * int($size * $_ / 100 / $unit) } $from, $to;
  substr($_, $from, $to - $from) = $with eq "nothing" ? "" : join "", map { $with eq "zeros" ? "\0" : chr rand 256 } $from + 1 .. $to' "$2" "$3" "$4" "${5:-1}" "$1"; }
both="$(pic 5) $(tone 5) -b:a 32k"
pause="-vf setpts=PTS+gt(N\,50)*3/TB -fps_mode passthrough"
`

// damagedKinds has the options that make a whole video of five seconds in each container.
var damagedKinds = map[string]string{
	"mp4":      "$both $h264 -movflags +faststart",
	"mov":      "$(pic 5) -c:v prores -movflags +faststart",
	"frag.mp4": "$both $h264 -movflags frag_keyframe+empty_moov",
	"mkv":      "$both $h264 -c:a aac",
	"webm":     "$(pic 5) -c:v libvpx -deadline realtime -g 20",
	"ts":       "$both $h264",
	"m2ts":     "$(pic 5) $h264",
	"mpg":      "$(pic 5) -q:v 3",
	"vob":      "$both -q:v 3",
	"avi":      "$both -q:v 3",
	"wmv":      "$both -q:v 3",
	"flv":      "$(pic 5) -q:v 3",
}

// runOnFolder converts the folder V. With parts, each video is cut; without, one task converts it whole.
func runOnFolder(d *harness.Desk, parts bool, more ...string) (said string, code int) {
	line := append([]string{"run", "video", "V", "preset=ultrafast"}, more...)
	if parts {
		line = append(line, "part=1s")
	}
	out, diag, code := d.Try(line...)
	return out + diag, code
}

func mustMatch(t *testing.T, said, pattern string) {
	t.Helper()
	if !regexp.MustCompile(pattern).MatchString(said) {
		t.Errorf("no line matches %q:\n%s", pattern, said)
	}
}

func TestProcVideoRefusesAHoleInEachContainer(t *testing.T) {
	script := damageTools + "mkdir V\n"
	for kind, options := range damagedKinds {
		script += fmt.Sprintf(`ff %s whole.%s; for f in zeros garbage end; do cp whole.%[2]s V/$f-%[3]s.%[2]s; done
			spoil V/zeros-%[3]s.* zeros 45 70; spoil V/garbage-%[3]s.* garbage 45 70; spoil V/end-%[3]s.* zeros 85 100
			`, options, kind, strings.ReplaceAll(kind, ".", "-"))
	}
	if !tier.PlaysSlow(t) {
		script += "rm V/garbage-*\n"
	}
	d := filmDesk(t, source{in: "V", script: script})
	videos, err := os.ReadDir(d.Path("V"))
	if err != nil {
		t.Fatal(err)
	}
	said, code := runOnFolder(d, false)
	if results, _ := os.ReadDir(d.Path("V-small")); code != 1 || !strings.Contains(said, fmt.Sprint(len(videos), " failed")) {
		t.Fatalf("exit %d, and the results %v\n%s", code, results, said)
	}
	for _, v := range videos {
		where := `from 0:0[12]\.\d to 0:0[345]\.\d`
		switch {
		case strings.HasPrefix(v.Name(), "end-"):
			where = `(from 0:0[34]\.\d to |ends after [34]\.\d of 5)`
		case v.Name() == "garbage-wmv.wmv": // ffmpeg may stop reading there
			where = `(from 0:02\.\d to |ends after 2\.\d of 5)`
		}
		mustMatch(t, said, regexp.QuoteMeta(v.Name())+" is incomplete: .*"+where+".*add allow_incomplete=true")
	}
	mustMatch(t, said, `lanjobs: V/end-avi\.avi failed: .* is incomplete: it ends after`)
}

func TestProcVideoRefusesAHoleInTheAudioUnderFewPictures(t *testing.T) {
	d := filmDesk(t, source{in: "V", script: damageTools + `mkdir V; cd V
		talk="$(tone 20) -b:a 32k"
		ff $(pic 1 1 32x32) $talk $h264 -tune zerolatency -c:a aac whole.mkv; cp whole.mkv still.mkv; spoil still.mkv zeros 45 70
		ff $(pic 20 1/5 32x32) $talk slides.avi; spoil slides.avi garbage 45 70
		ff $(pic 1 1 32x32) $talk $h264 -movflags +faststart aac.mp4; spoil aac.mp4 garbage 45 70
		ff $(pic 1 1 32x32) $talk $h264 -c:a ac3 -movflags +faststart ac3.mp4; spoil ac3.mp4 zeros 45 70
		ff $(pic 20 1/5 32x32) $talk -af 'asetpts=PTS+gt(T\,9)*3/TB' $h264 -bf 0 -c:a aac pause.flv; truncate -s +8192 pause.flv`})
	said, code := runOnFolder(d, false)
	if results, _ := os.ReadDir(d.Path("V-small")); code != 1 || !strings.Contains(said, "4 failed") {
		t.Fatalf("exit %d, and the results %v\n%s", code, results, said)
	}
	for _, name := range []string{"still.mkv", "slides.avi", "aac.mp4", "ac3.mp4"} {
		mustMatch(t, said, name+` is incomplete: about [4-7]\.\d seconds are missing, from 0:0[789]\.\d to `)
	}
}

// Each case has another sign of its damage.
func TestProcVideoInPartsConvertsAHoleOnlyIfAllowed(t *testing.T) {
	t.Parallel()
	cases := []struct{ kind, damage string }{
		{"avi", "zeros 30 50"},
		{"mov", "zeros 5 30"},
		{"vob", "nothing 40 70 2048"},
		{"ts", "nothing 40 70 188"},
		{"mp4", "garbage 40 70"},
		{"frag.mp4", "zeros 40 70"},
		{"mkv", "nothing 40 70"},
		{"webm", "zeros 40 70"},
		{"m2ts", "nothing 40 70"},
		{"mpg", "garbage 40 70"},
		{"wmv", "nothing 91 100"},
		{"flv", "nothing 40 70"},
	}
	if !tier.PlaysSlow(t) {
		cases = cases[:3]
	}
	for _, c := range cases {
		t.Run(c.kind, func(t *testing.T) {
			s := source{in: "in." + c.kind, out: "out.mp4", says: "is incomplete: ", values: "preset=ultrafast part=2s",
				script: fmt.Sprintf(`%s ff %s "$1"; spoil "$1" %s`, damageTools, damagedKinds[c.kind], c.damage)}
			d := filmDesk(t, s)
			s.mustFail(t, d, "video", "plan/0 | ")
			s.says = "Warning: " + s.in + " is incomplete: "
			if c.kind == "vob" {
				s.convert(t, d, "film")
			} else {
				s.convert(t, d, "video", "allow_incomplete=true")
			}
		})
	}
}

func TestProcVideoTakesNoPauseOrPaddingForDamage(t *testing.T) {
	script := damageTools + `mkdir V; cd V
		ff $(pic 3) $pause $h264 -muxrate 500k stuffed.ts
		ff $(pic 3) $pause dropped.avi
		ff $(pic 3) $pause $h264 -reserve_index_space 50000 void.mkv
		ff -f lavfi -i color=black:s=32x32:d=2,format=rgb24 -f lavfi -i anullsrc=d=2 -c:v rawvideo -c:a pcm_s16le black.mov
		ff $(pic 1) $h264 ../a.ts; ff $(pic 1) $h264 -output_ts_offset 5 ../b.ts; cat ../a.ts ../b.ts >joined.ts
		ff $(pic 5) -q:v 3 glitch.ts; spoil glitch.ts nothing 50 50.2 188
		ff $(pic 2) -c:v mpeg4 -q:v 1 -g 1 frame.mp4; spoil frame.mp4 zeros 51 51.2
		`
	if tier.PlaysSlow(t) {
		script += `for kind in mp4 webm mpg wmv flv; do ff $(pic 3) $pause pause-$kind.$kind; done
			for kind in ts vob avi mkv; do ff $(pic 1) padded-$kind.$kind; truncate -s +512 padded-$kind.$kind; done`
	}
	t.Parallel()
	ways := []bool{false, true}
	if !tier.PlaysSlow(t) {
		ways = ways[:1]
	}
	for _, parts := range ways {
		t.Run(fmt.Sprint("parts=", parts), func(t *testing.T) {
			said, code := runOnFolder(filmDesk(t, source{in: "V", script: script}), parts)
			alarms := regexp.MustCompile(`\S+ (has glitches|is incomplete)`).FindAllString(said, -1)
			for _, alarm := range alarms {
				if alarm != "V/glitch.ts has glitches" && alarm != "V/frame.mp4 has glitches" {
					t.Error(alarm)
				}
			}
			if code != 0 {
				t.Fatalf("exit %d\n%s", code, said)
			}
			mustMatch(t, said, `glitch.ts has glitches near 0:02`)
			mustMatch(t, said, `frame.mp4 has glitches`)
		})
	}
}

// ffmpeg cannot decode the frames that AMR has for silence.
func TestProcVideoSaysHowToKeepAudioThatItCannotDecode(t *testing.T) {
	s := source{in: "V/in.3gp", out: "out.mp4", values: "part=1h", says: "add output=NAME.mkv", script: `mkdir V
		perl -e 'print "#!AMR\n", ("\x3c" . "U" x 31) x 60, "\x7c" x 30, "\x44UUUUU", "\x7c" x 5' >in.amr
		ff $(pic 2 10 128x96) -i in.amr -c:v h263 -c:a copy "$1"`}
	d := filmDesk(t, s)
	s.mustFail(t, d, "video", "join/", "--set", "retry.attempts=1")
	said, _ := runOnFolder(d, false, "--set", "retry.attempts=1")
	mustMatch(t, said, "convert this video alone, with output=NAME.mkv")
	s.out, s.says = "out.mkv", " became "
	s.convert(t, d, "video")
}
