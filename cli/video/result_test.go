package video

import (
	"errors"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"lanjobs/task/system/systemtest"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/task/video/measure"
)

func TestResultMustHaveTheLengthAndTheAudioOfItsOriginal(t *testing.T) {
	streams := func(video, lastFrame float64, audio ...float64) (l measure.Length) {
		l.AddVideo(video, lastFrame)
		for _, end := range audio {
			l.AddAudio(end)
		}
		return l
	}
	for _, c := range []struct {
		name        string
		has, wanted measure.Length
		differs     bool
	}{
		{"half a second is missing", streams(19.5, 19.4), streams(20, 19.9), true},
		{"the last slide has lost its duration", streams(15.1, 15), streams(20, 15), false},
		{"the audio under a still picture ends early", streams(1, 0, 30), streams(1, 0, 60), true},
		{"the audio is left out", streams(20, 19.9), streams(20, 19.9, 25), true},
		{"audio is added", streams(20, 19.9, 20), streams(20, 19.9), true},
		{"it is another, longer video", streams(3602, 3601.9), streams(3600, 3599.9), true},
		{"the encoders have padded it", streams(20.1, 20, 20.4), streams(20, 19.9, 20), false},
		{"the last slide lasts longer", streams(30, 15), streams(20, 15), false},
		{"a late start is filled with frames", streams(23, 22.9), measure.Length{Total: 20, Span: 23}, false},
		{"the header of the result is longer", measure.Length{Total: 22}, streams(20, 19.9), true},
		{"a longer audio stream is left out", streams(20, 19.9, 20), streams(20, 19.9, 20, 25), false},
		{"only the header of the original is known", streams(19, 18.9, 19), measure.Length{Total: 20, HasAudio: true}, true},
		{"only the header of the result is known", measure.Length{Total: 19}, streams(20, 19.9), true},
	} {
		if err := compareLengths(c.has, c.wanted); (err != nil) != c.differs {
			t.Errorf("%s: %v", c.name, err)
		}
	}
}

func TestResultsOfFFmpegAreJudgedWithAndWithoutFFprobe(t *testing.T) {
	tier.Medium(t)
	systemtest.NeedPrograms(t, "ffmpeg", "ffprobe")
	dir := t.TempDir()
	kinds := []string{"mp4", "mkv", "avi", "flv", "wmv", "ts", "mpg"}
	args := strings.Fields("-v error -f lavfi -i testsrc=s=64x48:r=25:d=5 -f lavfi -i sine=d=5")
	for _, kind := range kinds {
		args = append(args, "-t", "2", "sound."+kind, "-t", "2", "-an", "silent."+kind)
	}
	ffmpeg := exec.Command("ffmpeg", append(args, "long.mp4", "long.mkv")...)
	ffmpeg.Dir = dir
	if out, err := ffmpeg.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	check := func(result, original string) error {
		return CheckResult(t.Context(), filepath.Join(dir, result), filepath.Join(dir, original))
	}
	for _, hasProbe := range []bool{false, true} {
		t.Run(map[bool]string{true: "with", false: "without"}[hasProbe], func(t *testing.T) {
			originals := []string{"ts"} // ffprobe is slow, and counts all containers alike
			if !hasProbe {
				originals = kinds
				t.Setenv("PATH", dir)
			}
			for _, kind := range originals {
				for _, as := range []string{".mp4", ".mkv"} {
					if err := errors.Join(check("sound"+as, "sound."+kind), check("silent"+as, "silent."+kind)); err != nil {
						t.Errorf("a right %s of %s: %v", as, kind, err)
					}
					for result, original := range map[string]string{"silent": "sound.", "long": "sound.", "sound": "silent."} {
						err := check(result+as, original+kind)
						_, differs := errors.AsType[MismatchError](err)
						needsProbe := !hasProbe && kind != "mp4" && result != "silent"
						if differs == needsProbe || errors.Is(err, errNoProbe) != needsProbe {
							t.Errorf("%s of %s: %v", result+as, original+kind, err)
						}
					}
				}
			}
		})
	}
}
