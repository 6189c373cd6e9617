//go:build e2e && linux

package e2e

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"lanjobs/cli/tests/harness"
	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

// formTab is an operator's tab on a cluster of one machine.
type formTab struct {
	*tab
	node *harness.Member
}

func openFormTab(t *testing.T) formTab {
	t.Parallel()
	l := harness.NewLab(t)
	l.Found("a")
	b := formTab{openTab(l), l.Leader()}
	b.logIn(b.node, "operator")
	return b
}

// file writes a file below the lab's folder, and returns its path.
func (b formTab) file(name, text string) string {
	path := filepath.Join(b.Dir, "desk", name)
	b.check(os.MkdirAll(filepath.Dir(path), 0o755))
	b.Write(path, text)
	return path
}

func (b formTab) lacks(text string) {
	b.T.Helper()
	if strings.Contains(b.text("document.body.innerText"), text) {
		b.T.Errorf("%s says %q", b.text("location"), text)
	}
}

// submitted submits the form, and returns the id of the job whose page opens.
func (b formTab) submitted() string {
	b.T.Helper()
	b.click(submitButton)
	b.until("location.pathname.startsWith('/jobs/')")
	return filepath.Base(b.text("location.pathname"))
}

// cleanCache deletes the files that the machine has stored for its jobs.
func (b formTab) cleanCache() {
	stored, err := filepath.Glob(filepath.Join(b.node.Dir, "files", strings.Repeat("[0-9a-f]", 64)))
	b.check(err)
	if len(stored) == 0 {
		b.T.Fatal("the machine has stored no file")
	}
	for _, file := range stored {
		b.check(os.Remove(file))
	}
}

func TestProcFormAndSearchInABrowser(t *testing.T) {
	b := openFormTab(t)
	b.editsAgain(b.dropsAJobWithItsFiles())
	b.convertsAFolderAgain()
	b.findsJobs()
	b.filtersEvents()
}

const droppedJob = `name: dropped
params: {word: {default: none}}
files: [lib, "*.txt", model]
run: |
  echo $LANJOBS_PARAM_WORD $(cat lib/*) $(cat first.txt) a*.txt
`

func (b formTab) dropsAJobWithItsFiles() (job string) {
	b.open("/new")
	b.do(chromedp.SetUploadFiles("#job-file", []string{b.file("other.yaml", "name: chosen")}))
	b.until("document.getElementById('text').value === 'name: chosen'")
	b.drop("#text", b.file("job.yaml", droppedJob))
	b.until("document.getElementById('text').value.startsWith('name: dropped')")
	b.drop("#text", b.file("wrong.csv", "a,b")) // data never replaces the job file
	b.shows("wrong.csv")
	b.click(".chosen button")
	b.lacks("wrong.csv")

	b.file("lib/.DS_Store", "")
	b.drop("#folder", filepath.Dir(b.file("lib/code", "library")))
	b.shows("lib/")
	b.drop("#files", b.file("first.txt", "old"), b.file("a%22b.txt", ""), b.file(".env", "PASSWORD=1"))
	b.shows("first.txt")
	b.do(chromedp.SetUploadFiles("#files", []string{b.file(`a"b.txt`, ""), b.file("model", strings.Repeat("m", task.MaxFilesBytes+1))}))
	b.shows("model")
	b.drop("#files", b.file("corrected/first.txt", "new"))
	b.shows("Replaced: first.txt")
	b.picture("dropped")
	b.click("button[formaction]")
	b.shows("This job is valid")
	b.do(chromedp.SetValue("#p-word", "Kumquat"))
	b.click(submitButton)
	b.shows("The job was submitted")
	b.shows("does not name them: .env, lib/.DS_Store")
	b.click("#verdict a")
	job = b.jobOfPage()
	b.shows(`Kumquat library new a"b.txt a%22b.txt`)
	return job
}

func (b formTab) editsAgain(job string) {
	b.open("/new?from=" + job)
	b.shows("with the files that were sent with it")
	b.click(`a[href^="/new?edit="]`)
	b.shows(`Choose them again: a"b.txt, a%22b.txt, first.txt, lib, model`)
	b.until("document.getElementById('p-word').value === 'Kumquat'")

	b.cleanCache()
	b.open("/new?from=" + job)
	b.shows("no machine that answers still has first.txt, lib/code, model")
	b.lacks("with the files that were sent with it")
	b.picture("cleaned")
	b.drop("#files", filepath.Join(b.Dir, "desk", "model"), b.file("first.txt", "again"), filepath.Join(b.Dir, "desk", "lib"))
	b.shows("Clear")
	b.click(submitButton)
	b.shows("The job was submitted")
	b.click("#verdict a")
	b.jobOfPage()
	b.shows("Kumquat library again")
}

// The queue is paused, so the videos need not be real.
func (b formTab) convertsAFolderAgain() {
	b.Must(b.node, "queue", "pause", "default")
	b.file("Trip/day 2/Beach.mov", "beach")
	video := b.file("Trip/Arrival.mov", "arrival")
	b.open("/new?recipe=video")
	b.drop("h1", video)
	b.shows("Arrival.mov")
	b.do(chromedp.SetValue("#p-output", "Small"))
	b.click(submitButton)
	b.until("document.activeElement.id === 'p-output' && document.getElementById('error-p-output').textContent.includes('.mp4')")
	b.drop("h1", filepath.Dir(video))
	b.shows("Trip/ · Replaced: Arrival.mov")
	first := b.submitted()

	b.open("/new?from=" + first)
	b.shows("the job gets Trip again")
	b.do(chromedp.SetValue("#p-crf", "30"))
	again := b.submitted()
	b.shows("crf=30")
	if tasks := b.Shards(b.node, again); again == first || len(tasks) != 2 {
		b.T.Errorf("after %s, the job %s has %d tasks, want a new job with both videos", first, again, len(tasks))
	}

	b.cleanCache()
	b.open("/new?from=" + first)
	b.shows("no machine that answers still has Trip/Arrival.mov, ")
	b.lacks("gets Trip again")
	b.drop("h1", filepath.Dir(video))
	b.shows("Clear")
	b.submitted()
}

func (b formTab) findsJobs() {
	for text, want := range map[string][]string{"beach.mov ": {"video"}, " crf=30": {"video"}, "kumquat": {"dropped"}, "dropped ": {"dropped"}, "nothing": {}} {
		b.open("/jobs")
		b.do(chromedp.SendKeys("#q", text+"\r"))
		b.until("location.search")
		rows := b.text("[...document.querySelectorAll('.jobs tr:not(.earlier) td:first-child > a:first-child')].map(a => a.textContent).join(' ')")
		if got := slices.Compact(strings.Fields(rows)); !slices.Equal(got, want) {
			b.T.Errorf("the search for %q finds %q, want %q", text, got, want)
		}
	}
	b.open("/jobs?q=beach.mov+")
	b.click("#all > summary")
	b.click(`#all form[action^="/jobs/pause"] button`)
	b.until("document.body.textContent.includes('Resume the paused ones of 3')")
}

func (b formTab) filtersEvents() {
	b.open("/events")
	b.do(chromedp.SendKeys("[name=kind]", b.text("document.querySelector('[name=kind]').placeholder")+"\r"))
	b.until("location.search && document.querySelector('#list li')")
	b.lacks("These are the newest")
	for query, want := range map[string]string{"node=nosuch": ": .*nosuch", "job=nosuch": ": .*nosuch", "node=a+&kind=upgrade": "[.]$"} {
		b.open("/events?" + query)
		b.until(fmt.Sprintf("/^No event matches%s/.test(document.getElementById('list').innerText)", want))
	}
	var many strings.Builder
	for i := range 100 {
		fmt.Fprintf(&many, "---\nname: job%d\nrun: x\n", i)
	}
	b.Must(b.node, "submit", b.file("many.yaml", many.String()))
	b.open("/events")
	b.shows("These are the newest 100 events")
	b.until("document.querySelectorAll('#list li').length === 100")
}

// A file whose size and offsets need more than 32 bits arrives whole. It is sparse, and so needs no disk. LANJOBS_UPLOAD_MIB is its size.
func TestProcUploadOfSeveralGB(t *testing.T) {
	tier.Long(t)
	b := openFormTab(t)
	mebibytes, err := strconv.ParseInt(cmp.Or(os.Getenv("LANJOBS_UPLOAD_MIB"), "4200"), 10, 64)
	b.check(err)
	size := mebibytes << 20
	huge, err := os.OpenFile(b.file("huge", "first"), os.O_WRONLY, 0)
	b.check(err)
	_, err = huge.WriteAt([]byte("last"), size-4)
	b.check(cmp.Or(err, huge.Close()))

	b.open("/new")
	b.do(chromedp.SetValue("#text", "name: huge\nfiles: [huge]\nrun: echo $(head -c5 huge) $(wc -c <huge) $(tail -c4 huge)\n"))
	b.drop("#files", huge.Name())
	b.shows("Clear")
	b.click(submitButton)
	b.WaitFor(10*harness.Patience, "the upload has ended", func() bool {
		return b.text("!!document.querySelector('#job, .problem')") == "true"
	})
	b.Ends(b.node, "huge", task.JobSucceeded, 10*harness.Patience)
	b.shows(fmt.Sprintf("first %d last", size))
}
