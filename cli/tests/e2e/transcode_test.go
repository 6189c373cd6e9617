//go:build e2e && linux

package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"lanjobs/cli/tests/harness"
	"lanjobs/cli/tests/repo"
)

// TestProcTranscode encodes a film in parts on three machines without a shared folder. One loses its power when it has finished a part and
// works on another. The film has its full length, every frame and its sound.
func TestProcTranscode(t *testing.T) {
	needFFmpeg(t)
	t.Parallel()
	const seconds = 24
	l := harness.Cluster(t)
	lost := l.Others(l.Leader())[0]
	home := l.Others(lost)[0]
	source, err := os.ReadFile(l.Example("transcode.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	// The machine that will lose power encodes one part of the film and then blocks. The other machines wait until it is off.
	const encode = `ffmpeg -nostdin -v error -i "$LANJOBS_ITEM"`
	wait := fmt.Sprintf("{ [ $LANJOBS_NODE = %s ] && mkdir %s/first; } || until [ -e %s ]; do sleep 0.1; done; ", lost.Name, l.Dir, l.Gate("off"))
	id := l.Submit(home, strings.NewReplacer(`LENGTH: "12"`, fmt.Sprintf(`LENGTH: "%d"`, seconds), "timeout: 1h", harness.Lease(harness.ShortLease), encode, wait+encode).Replace(string(source)))
	l.WaitFor(time.Minute, lost.Name+" has finished a part and works on another", func() bool {
		states := map[string]bool{}
		for _, sh := range l.Shards(home, id) {
			states[sh.State] = states[sh.State] || sh.Stage == "encode" && sh.NodeName == lost.Name
		}
		return states["succeeded"] && states["running"]
	})
	lost.Poweroff()
	l.Open("off")
	l.Must(home, "get", id, "--wait")
	film := filepath.Join(l.Dir, "film-x264.mkv")
	probe, err := exec.Command("ffprobe", "-v", "error", "-count_packets",
		"-show_entries", "stream=codec_type,nb_read_packets:format=duration", "-of", "default=noprint_wrappers=1", film).CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", film, err, probe)
	}
	for _, want := range []string{fmt.Sprintf("codec_type=video\nnb_read_packets=%d\n", seconds*25), "codec_type=audio", fmt.Sprintf("duration=%d.0", seconds)} {
		if !strings.Contains(string(probe), want) {
			t.Errorf("want %q, got\n%s", want, probe)
		}
	}
}

// Frames of an open group of pictures refer to the group before it, so the parts lose them.
func TestProcTranscodeFailsIfFramesAreLost(t *testing.T) {
	needFFmpeg(t)
	t.Parallel()
	d := harness.NewDesk(t, "lanjobs")
	const open = "-c:v libx264 -x264-params open-gop=1:keyint=25:scenecut=0:b-adapt=0:bframes=4"
	job := strings.Replace(repo.ReadText(t, repo.Root+"/testdata/jobs", "transcode.yaml"), "-c:v mpeg4 -q:v 4 -g 25", open, 1)
	if err := os.WriteFile(d.Path("open.yaml"), []byte(job), 0o644); err != nil {
		t.Fatal(err)
	}
	if out, diag, code := d.Try("run", "--local", "open.yaml"); code != 1 || !strings.Contains(out+diag, "the original has 300 frames") {
		t.Errorf("exit %d\n%s%s", code, out, diag)
	}
}

func needFFmpeg(t *testing.T) {
	for _, program := range []string{"ffmpeg", "ffprobe"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skipf("%s is not here: apt-get install ffmpeg", program)
		}
	}
}
