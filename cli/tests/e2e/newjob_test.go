//go:build e2e && linux

package e2e

import (
	"bytes"
	"cmp"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/chromedp/cdproto/browser"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/chromedp"
	"github.com/prometheus/procfs"

	"lanjobs/cli/tests/harness"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/systemtest/tier"
)

const submitButton = "#job-form button.main"

// withFollower returns a cluster, and its machine that does not lead.
func withFollower(t *testing.T) (*harness.Lab, *harness.Member) {
	t.Parallel()
	l := harness.NewLab(t)
	l.Found("a", "b")
	return l, l.Others(l.Leader())[0]
}

// jobIDs returns the ids of all jobs.
func jobIDs(n *harness.Member) string {
	var jobs apitype.JobList
	if !n.Lab.Ask(n, &jobs, "ls") {
		n.Lab.T.Fatal("lanjobs ls has failed")
	}
	return strings.Join(task.Map(jobs.Items, func(j apitype.JobView) string { return string(j.ID) }), " ")
}

// jobOfPage waits until the browser shows a job that has succeeded, and returns its id.
func (b *tab) jobOfPage() string {
	b.T.Helper()
	b.until("document.querySelector('#job .state.succeeded')")
	return filepath.Base(b.text("location.pathname"))
}

// A person drops a video on the recipe's form, corrects a value, watches the job, plays the result and downloads it.
func TestProcFilmFromABrowser(t *testing.T) {
	tier.Long(t)
	if _, err := exec.LookPath("ffmpeg"); err != nil {
		t.Skip("needs ffmpeg")
	}
	l, follower := withFollower(t)
	b, film := openTab(l), filepath.Join(l.Dir, "Sommer über Köln.mp4")
	b.check(exec.Command("ffmpeg", "-v", "error", "-f", "lavfi", "-i", "testsrc2=s=320x180:r=10:d=4", "-f", "lavfi", "-i", "sine=d=4", "-pix_fmt", "yuv420p", film).Run())
	b.logIn(follower, "operator")
	b.open("/new")
	b.do(chromedp.Click(`a[href="/new?recipe=film"]`))
	b.shows("New job: film")
	b.drop("h1", film)
	b.until("document.getElementById('p-input').files.length")
	b.do(chromedp.SendKeys("#p-crf", "high"), chromedp.SendKeys("#p-part", "2s"), chromedp.Click(submitButton))
	b.until("document.activeElement.id === 'p-crf' && document.getElementById('error-p-crf').textContent.includes('high')")
	b.picture("film-form")
	b.do(chromedp.SetValue("#p-crf", "30"), chromedp.DoubleClick(submitButton))
	id := b.jobOfPage()
	if all := jobIDs(follower); all != id {
		t.Errorf("a double click has made the jobs %q", all)
	}
	b.shows("part=2s")
	b.until("document.querySelector('video')?.videoWidth === 320")
	b.text("(v => { v.muted = true; v.currentTime = 3; v.play(); })(document.querySelector('video'))")
	b.until("(v => v.ended && v.played.start(0) > 2.9)(document.querySelector('video')) && document.getElementById('unplayed').hidden")
	b.picture("film-job")

	_, err := chromedp.CallBrowser(b.ctx(), browser.SetDownloadBehavior, browser.SetDownloadBehaviorParams{Behavior: "allow", DownloadPath: b.dir})
	b.check(err)
	b.click("#film a.main")
	name := b.text("document.querySelector('#film h2').textContent")
	l.Must(follower, "get", id)
	want, err := os.ReadFile(filepath.Join(l.Dir, name))
	b.check(err)
	l.WaitFor(harness.Patience, "the browser has saved the film", func() bool {
		got, _ := os.ReadFile(filepath.Join(b.dir, name))
		return bytes.Equal(got, want)
	})

	b.shows(" became " + task.Bytes(int64(len(want))))
	b.click(`a[href*="/items/download"]`)
	l.WaitFor(harness.Patience, "the browser has saved the table", func() bool {
		got, _ := os.ReadFile(filepath.Join(b.dir, "film-"+id+"-join.csv"))
		return bytes.Contains(got, []byte(`"Sommer über Köln.mp4","succeeded"`))
	})
	b.click(`a[href$="/delete"]`)
	b.shows("You cannot undo that")
	b.click("button.danger")
	b.shows("The job is deleted")
	if all := jobIDs(follower); all != "" {
		t.Errorf("the cluster still has the job %s", all)
	}
}

const sizesJob = `name: sizes
params:
  input:  {type: file}
  extras: {type: folder}
  count:  {type: integer, default: 1}
run: |
  echo $LANJOBS_PARAM_COUNT $(wc -c <"$LANJOBS_PARAM_INPUT") $(cat "$LANJOBS_PARAM_EXTRAS"/deep/*) | tee no-film.mp4
results: [no-film.mp4]
`

// storedBytes returns the size of all files in a machine's store, whole or not.
func storedBytes(n *harness.Member) (size int64) {
	_ = filepath.WalkDir(filepath.Join(n.Dir, "files"), func(_ string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() {
			if info, err := e.Info(); err == nil {
				size += info.Size()
			}
		}
		return nil
	})
	return size
}

// resident returns the memory that some processes have now, together.
func resident(pids []int) (sum uint64) {
	for _, pid := range pids {
		if p, err := procfs.NewProc(pid); err == nil {
			if status, err := p.NewStatus(); err == nil {
				sum += status.RssAnon + status.RssShmem
			}
		}
	}
	return sum
}

// slowUploads limits how many bytes the browser sends in a second. -1 ends the limit.
func (b *tab) slowUploads(rate float64) {
	_, err := chromedp.Call(b.ctx(), network.EmulateNetworkConditionsByRule, network.EmulateNetworkConditionsByRuleParams{
		MatchedNetworkConditions: []*network.Conditions{{DownloadThroughput: -1, UploadThroughput: rate}}})
	b.check(err)
}

// A large file reaches a machine that does not lead, in bounded memory. LANJOBS_UPLOAD_MIB is its size.
func TestProcLargeUploadFromABrowser(t *testing.T) {
	for _, door := range []string{"ui", "port"} {
		t.Run(door, func(t *testing.T) {
			l, follower := withFollower(t)
			b, large := openTab(l), filepath.Join(l.Dir, "large.bin")
			mebibytes, err := strconv.ParseInt(cmp.Or(os.Getenv("LANJOBS_UPLOAD_MIB"), "200"), 10, 64)
			b.check(err)
			b.check(exec.Command("sh", "-c", `yes | head -c $1 >"$0"`, large, fmt.Sprint(mebibytes<<20)).Run()) // a node would not write zeros
			b.check(os.MkdirAll(filepath.Join(l.Dir, "extras", "deep"), 0o755))
			l.Write(filepath.Join(l.Dir, "extras", "deep", "a b.txt"), "inside")
			watched := map[string][]int{"follower": {follower.PID()}, "leader": {l.Leader().PID()}}
			if door == "port" {
				b.logIn(follower, "operator")
			} else {
				ui := b.startUI(follower)
				defer ui.Kill(syscall.SIGTERM)
				watched["ui"] = []int{ui.PID()}
			}

			b.open("/new")
			b.do(chromedp.SetValue("#text", sizesJob), chromedp.Click(submitButton), chromedp.WaitVisible("#p-input"), chromedp.SetUploadFiles("#p-input", []string{large}))
			b.drop("#p-extras", large)
			b.shows("This field takes one folder")
			if door == "port" {
				b.do(chromedp.SetUploadFiles("#p-extras", []string{filepath.Join(l.Dir, "extras")}))
			} else {
				b.drop("#p-extras", filepath.Join(l.Dir, "extras"))
			}
			b.until("document.getElementById('p-extras').files.length")
			b.slowUploads(256 << 10) // the whole file would take longer than this test waits
			b.do(chromedp.SendKeys("#p-count", "1.5"), chromedp.Click(submitButton))
			b.until("document.activeElement.id === 'p-count' && document.activeElement.ariaInvalid === 'true'")

			b.slowUploads(1 << 20)
			b.do(chromedp.SetValue("#p-count", "7"), chromedp.Click(submitButton))
			b.until("document.querySelector('progress').value > 0 && document.body.innerText.includes('MiB sent')")
			l.WaitFor(harness.Patience, "a part has arrived", func() bool { return storedBytes(follower) > 1<<20 })
			b.picture("upload-" + door)
			b.do(chromedp.Click("#upload button"))
			b.shows("You have cancelled the upload")
			l.WaitFor(harness.Patience, "that part is deleted", func() bool { return storedBytes(follower) == 0 })
			if all := jobIDs(follower); all != "" {
				t.Fatalf("a cancelled upload has made the job %s", all)
			}

			b.slowUploads(-1)
			watched["browser"] = task.Map(l.Processes(b.dir), func(p harness.Process) int { return p.PID })
			before, most := map[string]uint64{}, map[string]uint64{}
			for name, pids := range watched {
				before[name] = resident(pids)
			}
			b.do(chromedp.DoubleClick(submitButton))
			l.WaitFor(5*harness.Patience, "the upload has ended", func() bool { // Chromium resets the peak that Linux keeps
				for name, pids := range watched {
					most[name] = max(most[name], resident(pids))
				}
				return b.text("!document.querySelector('[inert]')") == "true"
			})
			for name := range watched {
				if t.Logf("%s: %d MiB before, and at most %d MiB", name, before[name]>>20, most[name]>>20); most[name] > before[name]+120<<20 {
					t.Errorf("%s has kept the file in memory", name)
				}
			}
			id := b.jobOfPage()
			b.shows(fmt.Sprintf("7 %d inside", mebibytes<<20))
			b.shows("This browser cannot play this video")
			if all := jobIDs(follower); all != id {
				t.Errorf("a double click has made the jobs %q", all)
			}
		})
	}
}

// An earlier job is a form that keeps its files. A typed command can be submitted again too, although its list came from a pipe.
func TestProcEarlierJobsInABrowser(t *testing.T) {
	l, follower := withFollower(t)
	b := openTab(l)
	b.check(os.MkdirAll(filepath.Join(l.Dir, "extras", "deep"), 0o755))
	l.Write(filepath.Join(l.Dir, "extras", "deep", "a.txt"), "inside")
	l.RandomFile("small.bin", 100_000)
	l.Must(follower, "submit", "--wait", l.JobFile("sizes", sizesJob), "small.bin", "extras", "count=3")
	if out, diag, code := l.CLI(follower, "one\ntwo\n", "run", "--lines", "-", "-k", "--", "sh", "-c", "echo got {}"); code != 0 {
		t.Fatal(out, diag)
	}
	b.logIn(follower, "operator")
	b.open("/new")
	b.picture("new")
	b.click(`a[href^="/new?from="]`)
	b.until("document.getElementById('p-count')?.value === '3'")
	b.picture("earlier")
	b.do(chromedp.SetValue("#p-count", "4"), chromedp.Click(submitButton))
	b.jobOfPage()
	b.shows("4 100000 inside")

	b.open("/jobs")
	b.picture("jobs")
	b.open("/jobs/sh")
	b.click(`a[href^="/new?from="]`)
	b.shows("New job like sh")
	b.do(chromedp.Click(submitButton))
	b.open("/jobs/" + b.jobOfPage() + "/output")
	if got := strings.Fields(b.text("document.querySelector('.whole').innerText")); strings.Join(got, " ") != "one got one two got two" {
		t.Errorf("the whole output is %q", got)
	}
	b.picture("output")
}
