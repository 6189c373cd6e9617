//go:build bench && linux

package bench

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"

	"lanjobs/cli/tests/harness"
	"lanjobs/cli/tests/repo"
	"lanjobs/task"
)

// TestScreenshots is `make screenshots`. It transcodes a video on three unequal nodes, and saves their dashboard to docs/images.
// LANJOBS_SCREENSHOT_SECONDS is the length of the video. The caption in docs/guides/dashboard.md names the CPU quotas.
// It needs two idle cores: on a busy computer no node reaches its quota, and all look equally fast.
func TestScreenshots(t *testing.T) {
	needScreenshotTools(t)
	h := newHousehold(t, computer{name: "pc", slots: 8, cores: 1}, computer{name: "laptop", slots: 4, cores: 0.5}, computer{name: "nas", slots: 4, cores: 0.25})
	pc := h.Nodes[0]
	h.seconds(fmt.Sprintf(`ffmpeg -nostdin -v error -f lavfi -i testsrc2=640x360:30:d=%[1]s,noise=alls=8:allf=t -f lavfi -i sine=d=%[1]s \
		-preset ultrafast -crf 26 -c:a aac holiday.mkv`, cmp.Or(os.Getenv("LANJOBS_SCREENSHOT_SECONDS"), "240")))

	browser, home := openDashboard(h.Lab, pc)
	screenshot(browser, t, "new-job", home+"/new?recipe=video", "header", "main")
	id := h.Must(pc, "submit", "video", "holiday.mkv")
	h.WaitFor(time.Hour, "some parts are encoded", func() bool {
		harness.Pause(time.Second) // asking more often would take CPU time from the job
		job := h.Job(pc, id)
		return job.Shards.Succeeded >= 4 || job.State.Final()
	})
	screenshot(browser, t, "overview", home, "header", "#machines")
	screenshot(browser, t, "job", home+"/jobs/"+id, "header", "#shards")
	h.seconds("lanjobs get --wait " + id)
	h.Ends(pc, id, task.JobSucceeded, 0)
	screenshot(browser, t, "timeline", home+"/jobs/"+id, "#shares", "#timeline")
}

// countingJob has tasks that sleep instead of computing, so that its timeline looks the same on a busy computer.
const countingJob = `name: count
shards: 14
lease: {ttl: 10s}
run: |
  n=$(cat "$LANJOBS_CHECKPOINT" 2>/dev/null || echo 0)
  while [ "$n" -lt 6 ]; do
    sleep 4; n=$((n + 1))
    echo "$n" | lanjobs task checkpoint
  done
`

// TestScreenshotsOfALostMachine makes the picture at the top of README.md, whose caption describes this run.
// It disconnects pc in the middle of its second pair of tasks, which then go on elsewhere.
func TestScreenshotsOfALostMachine(t *testing.T) {
	needScreenshotTools(t)
	h := newHousehold(t, computer{name: "mini", slots: 2}, computer{name: "nas", slots: 2}, computer{name: "pc", slots: 2})
	mini, pc := h.Node("mini"), h.Node("pc")
	id := h.Submit(mini, countingJob)
	h.WaitFor(5*time.Minute, "pc has finished two tasks, and half of two more", func() bool {
		harness.Pause(time.Second)
		checkpoints := slices.DeleteFunc(h.Events(mini, id, string(task.EventCheckpoint)), func(e task.Event) bool { return e.NodeName != pc.Name })
		return len(checkpoints) >= 2*6+2*3
	})
	if out, code := h.Command("ip", "-n", pc.Space, "link", "set", "eth0", "down"); code != 0 {
		t.Fatal(out)
	}
	h.Ends(mini, id, task.JobSucceeded, 5*time.Minute)
	browser, home := openDashboard(h.Lab, mini)
	screenshot(browser, t, "lost-machine", home+"/jobs/"+id, "#timeline .lanes", "#timeline .legend")
}

func needScreenshotTools(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Fatal("make screenshots needs root, for network namespaces and control groups")
	}
	needAll(t, "chromium", "ffmpeg", "ffprobe")
}

// openDashboard starts lanjobs ui and a browser that is logged in there. It returns the browser's tab and the dashboard's address.
func openDashboard(l *harness.Lab, n *harness.Member) (context.Context, string) {
	ui := &harness.Member{Lab: l, Name: "ui", Dir: n.Dir, Log: n.Dir + "-ui.log", Wrap: []string{"env", "XDG_CONFIG_HOME=" + l.Dir}}
	ui.Spawn("ui", "--print")
	var link []string
	l.WaitFor(0, "lanjobs ui prints its link", func() bool {
		link = regexp.MustCompile(`(http://[\d.:]+)(/in\S+)\n`).FindStringSubmatch(ui.Text())
		return link != nil
	})
	allocator, stop := chromedp.NewExecAllocator(l.T.Context(), chromedp.Headless, chromedp.NoSandbox, chromedp.DisableGPU, chromedp.StartTimeout(harness.Patience))
	l.T.Cleanup(stop)
	tab, closeTab := chromedp.NewContext(allocator)
	l.T.Cleanup(closeTab)
	if err := chromedp.Do(tab, chromedp.EmulateViewport(1120, 2400), chromedp.Navigate(link[1]+link[2])); err != nil {
		l.T.Fatal(err)
	}
	l.WaitFor(0, "the browser is logged in", func() bool {
		in, _ := chromedp.Run(tab, chromedp.Evaluate[bool](`!!document.querySelector("#health")`)) // fails while a page loads
		return in
	})
	return tab, link[1]
}

// screenshot saves the part of a page from the top of one element to the bottom of another, as docs/images/NAME.png.
func screenshot(tab context.Context, t *testing.T, name, url, from, to string) {
	check := func(err error) {
		if err != nil {
			t.Fatalf("%s.png: %v", name, err)
		}
	}
	check(chromedp.Do(tab, chromedp.Navigate(url)))
	clip, err := chromedp.Run(tab, chromedp.Evaluate[page.Viewport](fmt.Sprintf(`{
		const box = selector => document.querySelector(selector).getBoundingClientRect(), margin = 12;
		const y = Math.max(box(%q).top - margin, 0);
		({x: 0, y, width: innerWidth, height: box(%q).bottom + margin - y, scale: 1.5})
	}`, from, to)))
	check(err)
	shot, err := chromedp.Call(tab, page.CaptureScreenshot, page.CaptureScreenshotParams{Clip: &clip})
	check(err)
	check(chromedp.Do(tab, chromedp.Navigate("about:blank"))) // a live page would take CPU time from the job

	// A palette makes the file much smaller.
	shrink := exec.Command("ffmpeg", "-v", "error", "-y", "-i", "-", "-vf", "split[a][b];[a]palettegen=reserve_transparent=0[p];[b][p]paletteuse=dither=none",
		filepath.Join(repo.Root, "docs", "images", name+".png"))
	shrink.Stdin, shrink.Stderr = bytes.NewReader(shot.Data), os.Stderr
	check(shrink.Run())
}
