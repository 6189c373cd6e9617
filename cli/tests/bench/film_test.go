//go:build bench && linux

package bench

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"lanjobs/cli/tests/harness"
	"lanjobs/task/system/systemtest"
)

// TestFilmSpeed prints the table of `make bench-film`: the recipe on two machines with one CPU each, beside one ffmpeg on one of
// them. LANJOBS_FILM_SECONDS is the length of the video. It never fails because of a number.
func TestFilmSpeed(t *testing.T) {
	seconds := cmp.Or(os.Getenv("LANJOBS_FILM_SECONDS"), "210")
	s := twoMachinesAndAVideo(t, seconds)
	l := s.Lab
	direct, ours := s.encodeBothWays()

	megabytes := func(name string) float64 {
		info, err := os.Stat(filepath.Join(l.Dir, name))
		if err != nil {
			t.Fatal(err)
		}
		return float64(info.Size()) / 1e6
	}
	fmt.Printf("| a film of %s s and %.0f MB | one ffmpeg | `lanjobs run film` | ratio |\n|---|---|---|---|\n", seconds, megabytes("in.mp4"))
	fmt.Printf("| time | %.1f s | %.1f s | %.2f times as fast |\n", direct.Seconds(), ours.Seconds(), direct.Seconds()/ours.Seconds())
	fmt.Printf("| size | %.2f MB | %.2f MB | %+.1f %% |\n", megabytes("direct.mp4"), megabytes("ours.mp4"), 100*(megabytes("ours.mp4")/megabytes("direct.mp4")-1))
	parts, busy := 0, map[string]float64{}
	for _, a := range l.Attempts(l.Node("a"), "film") {
		if a.Stage == "encode" {
			parts, a.Stage = parts+1, a.NodeName
		}
		busy[a.Stage] += a.Seconds
	}
	fmt.Printf("\nplan %.1f s; %d parts, %.1f s on a and %.1f s on b; join %.1f s\n", busy["plan"], parts, busy["a"], busy["b"], busy["join"])
}

// twoMachinesAndAVideo makes in.mp4, and two machines with one CPU each. It does not start them.
func twoMachinesAndAVideo(t *testing.T, seconds string) speedLab {
	systemtest.NeedPrograms(t, "ffmpeg", "ffprobe", "taskset")
	l, w := harness.LAN(t)
	for processor, name := range []string{"a", "b"} {
		n := w.Host(name)
		n.Wrap = append(n.Wrap, "taskset", "-c", strconv.Itoa(processor))
		w.Must("tc", "-n", n.Space, "qdisc", "add", "dev", "eth0", "root", "tbf", "rate", "1gbit", "burst", "1m", "latency", "20ms")
	}
	s := speedLab{l}
	// A video stream with grain, a key frame every 250 frames, and audio.
	s.at("a", fmt.Sprintf(`ffmpeg -nostdin -v error -f lavfi -i testsrc2=s=1280x720:r=30:d=%[1]s,noise=alls=6:allf=t -f lavfi -i sine=r=48000:d=%[1]s \
		-c:v libx264 -preset superfast -b:v 12M -c:a aac in.mp4`, seconds))
	return s
}

// encodeBothWays times one ffmpeg on in.mp4. Then it starts the machines, and times the recipe film.
func (s speedLab) encodeBothWays() (direct, ours time.Duration) {
	direct = s.at("a", "taskset -c 0 ffmpeg -nostdin -v error -i in.mp4 -map 0 -c copy -c:v libx264 direct.mp4")
	s.Start()
	ours = s.at("a", "taskset -c 0 lanjobs run film in.mp4 output=ours.mp4")
	return direct, ours
}

// TestClipsSpeed prints the table of `make bench-clips`. The clips are as long as those of Live Photos, and differ only in their titles. So
// LANJOBS_LOOP_CLIPS can stop the loop early, and its time is then scaled up.
func TestClipsSpeed(t *testing.T) {
	const clips = 100
	looped, err := strconv.Atoi(cmp.Or(os.Getenv("LANJOBS_LOOP_CLIPS"), fmt.Sprint(clips)))
	if err != nil {
		t.Fatal(err)
	}
	s := twoMachinesAndAVideo(t, "3")
	s.at("a", fmt.Sprintf(`mkdir Videos Loop; for n in $(seq %d); do ffmpeg -nostdin -v error -i in.mp4 -c copy -metadata title=$n Videos/$n.mp4 || exit; done`, clips))
	loop := s.at("a", fmt.Sprintf(`for n in $(seq %d); do
		taskset -c 0 ffmpeg -nostdin -v error -i Videos/$n.mp4 -c:v libx264 -c:a copy -movflags +faststart Loop/$n.mp4 || exit; done`, looped)).Seconds() * clips / float64(looped)
	s.Start()
	ours := s.at("a", "taskset -c 0 lanjobs run video Videos output=Small").Seconds()
	if made, _ := filepath.Glob(filepath.Join(s.Dir, "Small", "*.mp4")); len(made) != clips {
		t.Fatalf("%d of %d results have arrived", len(made), clips)
	}
	fmt.Printf("| %d clips of 3 s in 720p | a shell loop (%d timed) | `lanjobs run video` | ratio |\n|---|---|---|---|\n", clips, looped)
	fmt.Printf("| time | %.1f s | %.1f s | %.2f times as fast |\n", loop, ours, loop/ours)
}
