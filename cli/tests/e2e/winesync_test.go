//go:build e2e && linux

package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"

	"lanjobs/cli/tests/harness"
	"lanjobs/task/system/systemtest"
)

// hold lets another Windows program have a file to itself, until release is called.
func (p *pc) hold(name string) (release func()) {
	p.t.Helper()
	mark := filepath.Join(p.dir, "held")
	cmd := exec.CommandContext(p.t.Context(), "wine", os.Getenv("LANJOBS_WINDOWS_HOLD"), name, "held")
	cmd.Dir = p.dir
	if err := cmd.Start(); err != nil {
		p.t.Fatal(err)
	}
	release = sync.OnceFunc(func() {
		_ = os.Remove(mark)
		_ = cmd.Wait()
	})
	p.t.Cleanup(release)
	(&harness.Lab{T: p.t}).WaitFor(harness.Patience, name+" is held open", func() bool {
		_, err := os.Stat(mark)
		return err == nil
	})
	return release
}

func (p *pc) keeps(name string) {
	p.t.Helper()
	dir, base := filepath.Split(name)
	if kept, _ := filepath.Glob(filepath.Join(p.dir, dir, ".lanjobs-replaced", "*", base)); len(kept) != 1 {
		p.t.Errorf("%s is kept as %q", name, kept)
	}
}

func TestWineKeepsAFolderUpToDate(t *testing.T) {
	p := newPC(t)
	p.want(0, "", "init", "home", "--listen", fmt.Sprintf("127.0.0.1:%d", harness.FreePort(t)))
	line := []string{"run", "--sync", "--each", `in\*`, "--results", "out/{/.}.txt", "--", "cmd", "/c", "copy", "{}", "out/{/.}.txt"}
	p.write("in/a.png", "first")
	p.write("in/Scan.png", "page")
	release := p.hold("in/a.png")
	p.want(1, "1 file up to date (1 made now), 1 waiting.", line...)
	release()
	p.want(0, "2 files up to date (1 made now).", line...)

	p.write("in/a.png", "second")
	release = p.hold("out/a.txt")
	p.want(1, "the next run only fetches it", line...)
	release()
	p.want(0, "continuing with job", line...)
	p.has("out/a.txt", "second")
	p.keeps("out/a.txt")

	p.write("in/scan.jpg", "another page")
	p.want(1, "is the result of", line...)
	p.has("out/Scan.txt", "page")
}

// Wine has no ffmpeg, so a Linux member converts the videos of the PC.
func TestWineConvertsAFolderOfVideos(t *testing.T) {
	p, l := newPC(t), harness.NewLab(t)
	systemtest.NeedPrograms(t, "ffmpeg", "ffprobe")
	l.Found("nas")
	nas := l.Nodes[0]
	p.write("token", l.Must(nas, "token", "create", "-q"))
	p.want(0, "home", "join", nas.Peer, "--token-file", "token", "--node-name", "pc", "--listen", fmt.Sprintf("127.0.0.1:%d", harness.FreePort(t)))
	l.WaitFor(harness.Patience, "both machines are ready", func() bool { return l.Ready(l.Status(nas)) == 2 })
	record := func(name, seconds string) {
		source{in: name, script: `mkdir -p Videos/2019; rm -f "$1"; ff $(pic ` + seconds + `) $h264 "$1"`}.make(t, p.dir)
	}
	record("Videos/a.mov", "0.5")
	record("Videos/2019/b.mov", "0.5")
	release := p.hold("Videos/a.mov")
	p.want(1, "1 waiting", "run", "video", "Videos", "output=Small", "preset=ultrafast")
	release()
	p.want(0, "1 video, ", "run", "video", "Videos", "output=small", "preset=ultrafast")
	record("Videos/a.mov", "1")
	p.want(0, "1 video, ", "run", "video", "Videos", "output=Small", "preset=ultrafast")
	p.keeps("Small/a.mp4")
	if err := os.CopyFS(filepath.Join(p.dir, "Disk 2", "Videos"), os.DirFS(filepath.Join(p.dir, "Videos"))); err != nil {
		t.Fatal(err)
	}
	p.want(0, "no video was converted, 2 up to date.", "run", "video", `Disk 2\Videos`, "output=Small", "preset=ultrafast")
}
