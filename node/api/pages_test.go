package api

import (
	"bytes"
	"fmt"
	"html"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/web"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/transport"
)

// browser returns a function that asks the dashboard, on top of the real API. A form makes the request a POST.
func (c *cluster) browser() func(path, form string) string {
	site := web.New(web.Config{API: transport.HandlerConn{Handler: c.api}, Clock: newClock(), Log: slog.Default()})
	return func(path, form string) string {
		c.t.Helper()
		w, r := httptest.NewRecorder(), httptest.NewRequestWithContext(WithBy(c.t.Context(), "anna"), http.MethodGet, path, strings.NewReader(form))
		if form != "" {
			r.Method = http.MethodPost
			r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		}
		if site.ServeHTTP(w, r); w.Code >= http.StatusBadRequest {
			c.t.Fatalf("%s: %d %s", path, w.Code, w.Body)
		}
		return w.Body.String()
	}
}

// crowded is a cluster with many jobs, schedules and alerts, and a job of a million shards of which many went wrong.
func crowded(t testing.TB, jobs int) *cluster {
	c := newCluster(t)
	c.logNode(func(_ nodeID, r *transport.LogRequest) (transport.LogReply, error) {
		return transport.LogReply{Data: bytes.Repeat([]byte("<\n"), r.Limit/2)}, nil
	})
	c.run("n1", c.submit("name: old\nrun: echo\n"), 0, 0)
	for i := range jobs {
		c.wall = c.wall.Add(time.Millisecond)
		id := c.submit("name: small\nretry: {attempts: 1}\nrun: echo\n")
		if i%1000 == 0 {
			c.get("/v1/events?tail=1") // writes the audit log, whose queue is bounded
		}
		if i < jobs-100 {
			c.fail("n1", id, 0, 0, 1+i%60)
		}
	}
	for i := range 150 {
		c.submit(fmt.Sprintf("name: nightly-%d\nschedule: {every: 1h}\nrun: echo\n", i))
		c.do(0, &fsm.SetAlert{Action: fsm.AlertOpen, Alert: task.Alert{Rule: "job_failed", Subject: task.Subject(fmt.Sprint("job=n", i)), Job: "j7k3q9", Severity: task.SeverityLow, Text: strings.Repeat("failed ", 20)}})
	}
	huge := c.submit("name: huge\nshards: 1000000\nretry: {attempts: 100, initial: 0, jitter: 0%}\nrun: echo\n")
	for k := range 50 {
		for range 8 {
			c.fail("n1", huge, 0, k, 1)
		}
		fence := c.grant("n1", huge, 0, k)[0]
		for seq := range uint64(20) {
			c.do(10, &fsm.Checkpoint{Ref: task.ShardRef{Job: huge, Shard: k}, Fence: fence, Seq: seq + 1})
		}
		c.exit("n1", huge, 0, k, fence, task.Outcome{End: task.EndExited})
	}
	return c
}

var pages = strings.Fields("/ /jobs /jobs?q=huge /jobs?state=dead /jobs/old /jobs/huge /jobs/huge?skip=999990 /jobs/huge/main/0 /jobs/huge/output /schedules /queues /machines /machines/mini-1 /alerts /events")

// checkSizes limits the sizes of pages, with their style sheets and scripts.
func (c *cluster) checkSizes(paths ...string) {
	visit := c.browser()
	for _, path := range paths {
		page := visit(path, "")
		size := len(page)
		for _, file := range regexp.MustCompile(`/static/[^"]+`).FindAllString(page, -1) {
			size += len(visit(file, ""))
		}
		if size > 120_000 || path == "/" && size > 40_000 {
			c.t.Errorf("%s has %d bytes", path, size)
		}
	}
}

func TestPagesStaySmall(t *testing.T) {
	tier.Slow(t)
	c := crowded(t, 300)
	var failed apitype.JobList
	c.get("/v1/jobs?state=failed").ok(&failed)
	c.checkSizes(pages...)
	c.checkSizes("/jobs?state=failed&open=" + string(failed.Items[0].ID))
}

// Hundreds of shards with long names make the largest page, because each has a square and a bar.
func TestPagesOfHundredsOfShardsStaySmall(t *testing.T) {
	c := newCluster(t)
	items := make([]string, apitype.MaxTimelineBars)
	for k := range items {
		items[k] = fmt.Sprintf("%s/%d.mov", strings.Repeat("folder", 30), k)
	}
	id := c.submit("name: hundreds\nretry: {attempts: 1}\nrun: echo\nshards: {items: [" + strings.Join(items, ", ") + "]}\n")
	for k := range items {
		if c.lead(time.Second); k%5 == 0 {
			c.fail("n1", id, 0, k, 1+k%3)
		} else {
			c.run("n1", id, 0, k)
		}
	}
	c.checkSizes("/jobs/hundreds", "/jobs/hundreds?state=&tab=events")
}

// A page should take less than 50 ms.
func BenchmarkPages(b *testing.B) {
	visit := crowded(b, 10_000).browser()
	for _, path := range pages {
		b.Run(path, func(b *testing.B) {
			for b.Loop() {
				visit(path, "")
			}
		})
	}
}

func TestFormsChangeTheLedger(t *testing.T) {
	c := busy(t)
	visit := c.browser()
	for _, step := range [][4]string{
		{"/machines/nas/drain", "back=/", "/v1/nodes/nas", "in 1h"},
		{"/machines/nas/label", "label=gpu%3Dbig", "/v1/nodes/nas", `"big"`},
		{"/queues/default/limit", "max=7", "/v1/queues", `"max":7`},
		{"/rules/backlog", "after=4h&severity=high", "/v1/rules", `"high","after_seconds":14400`},
		{"/silences?for=1d&only=nas", "back=/", "/v1/silences", "node=nas"},
		{"/jobs/score/retry", "back=/", "/v1/jobs/score", `"state":"running"`},
		{"/jobs/train/pause", "back=/", "/v1/jobs/train", `"paused":true`},
		{"/jobs/train/cancel", "back=/", "/v1/jobs/train", `"state":"cancelled"`},
	} {
		visit(step[0], step[1])
		if got := c.get(step[2]).body; !strings.Contains(got, step[3]) {
			t.Errorf("after %s, %s lacks %s: %s", step[0], step[2], step[3], got)
		}
	}
	if lines := visit("/events/download?kind=job.submit&node=", ""); strings.Count(lines, "\n") != 3 {
		t.Errorf("the download has %s", lines)
	}
}

func TestWhatWasCancelledOrHasFailedCanRunAgain(t *testing.T) {
	c := newCluster(t)
	visit := c.browser()
	id := c.submit("name: work\nshards: 3\nretry: {attempts: 1}\nrun: echo\n")
	c.fail("n3", id, 0, 0, 1)
	fence := c.grant("n3", id, 0, 1)[0]
	press := func(path, label string, want apitype.Counts) {
		t.Helper()
		page := visit(path, "")
		form := regexp.MustCompile(`action="([^"]*)">(?:<input[^>]*>)*<button>` + label).FindStringSubmatch(page)
		if form == nil || regexp.MustCompile(`dead[ :]`).MatchString(page) {
			t.Fatalf("%s has no button %q, or a second word for what has failed: %s", path, label, page)
		}
		visit(html.UnescapeString(form[1]), "back=/")
		var job apitype.JobView
		if c.get("/v1/jobs/work").ok(&job); job.Shards != want || job.State != task.JobRunning {
			t.Fatalf("after %q the job is %s, with %+v", label, job.State, job.Shards)
		}
	}
	press("/jobs/work", "Run 1 task again", apitype.Counts{Total: 3, Pending: 2, Assigned: 1})
	c.fail("n3", id, 0, 0, 1)
	press("/jobs/work/main/0", "Run again", apitype.Counts{Total: 3, Pending: 2, Assigned: 1})
	c.exit("n3", id, 0, 1, fence, task.Outcome{End: task.EndExited})
	visit("/jobs/work/cancel", "back=/")
	press("/jobs/work", "Run the rest", apitype.Counts{Total: 3, Pending: 2, Succeeded: 1})
}

func TestOnlyOperatorsSeeCommands(t *testing.T) {
	c := newCluster(t)
	c.letIn()
	c.submit("name: curl\ncommand: [curl, -u, me:secret]\n")
	for _, path := range []string{"/", "/jobs", "/jobs/curl"} {
		if page := c.browser()(path, ""); !strings.Contains(page, "-u me:secret") {
			t.Errorf("%s does not show the command", path)
		}
	}
	for _, path := range []string{"/v1/status", "/v1/jobs", "/v1/jobs/curl"} {
		for role, sees := range map[string]bool{"viewer": false, "operator": true} {
			if body := c.asClient(role, role, "GET", path, "").body; strings.Contains(body, "secret") != sees {
				t.Errorf("%s for the role %s: %s", path, role, body)
			}
		}
	}
}

func TestWholeOutputIsInTheOrderOfTheList(t *testing.T) {
	c := newCluster(t)
	id := c.submit("name: work\nshards: {items: [a, b, c, d]}\nretry: {attempts: 1}\nrun: echo\n")
	c.run("n3", id, 0, 1)
	c.fail("n3", id, 0, 2, 1)
	c.run("n3", id, 0, 0)
	c.logNode(func(_ nodeID, r *transport.LogRequest) (transport.LogReply, error) {
		return pieceOf("<"+string(r.Execution)+">\n", r), nil
	})
	visit := c.browser()
	text := regexp.MustCompile(`<[^>]*>`).ReplaceAllString(visit("/jobs/work/output", ""), "")
	if want := "a&lt;x3&gt;\nb&lt;x1&gt;\nc&lt;x2&gt;\nThis task has failed."; !strings.Contains(text, want) || !strings.Contains(text, "1 task that did not run yet") {
		t.Errorf("the page has %s", text)
	}
	want := "<x3>\n<x1>\n<x2>\n[lanjobs: main/2: This task has failed]\n[lanjobs: main/3: This task has not ended yet]\n"
	if got := visit("/jobs/work/output/download", ""); got != want {
		t.Errorf("the download has %s", got)
	}
}

func TestWholeOutputPageByPage(t *testing.T) {
	const shards, lines = 50, 700
	c := newCluster(t)
	id := c.submit(fmt.Sprintf("name: work\nshards: %d\nrun: echo\n", shards))
	for k := range shards {
		c.run("n3", id, 0, k)
	}
	c.logNode(func(_ nodeID, r *transport.LogRequest) (transport.LogReply, error) {
		return pieceOf(strings.Repeat("^\n", lines), r), nil
	})
	seen, further := 0, regexp.MustCompile(`href="([^"]*)" rel="next"`)
	for link := []string{"", "/jobs/work/output"}; link != nil; {
		page := c.browser()(html.UnescapeString(link[1]), "")
		if seen, link = seen+strings.Count(page, "^"), further.FindStringSubmatch(page); len(page) > 100_000 {
			t.Errorf("a page has %d bytes", len(page))
		}
	}
	if seen != shards*lines {
		t.Errorf("the pages have %d lines", seen)
	}
}

// A failure is repaired by a later success of the same work, and by no other run of its line.
func TestOnlyTheSameWorkRepairsAFailure(t *testing.T) {
	c := newCluster(t)
	visit := c.browser()
	submit := func(item string) task.JobID {
		c.wall = c.wall.Add(time.Second)
		return c.submit("name: work\nshards: {items: [" + item + "]}\nretry: {attempts: 1}\nrun: echo\n")
	}
	c.run("n3", submit("monday"), 0, 0)
	monday, tuesday := submit("monday"), submit("tuesday")
	c.fail("n3", monday, 0, 0, 1)
	c.fail("n3", tuesday, 0, 0, 2)
	c.run("n3", submit("tuesday"), 0, 0)
	for path, want := range map[string]int{
		"/jobs/" + string(monday): 0, "/jobs/" + string(tuesday): 1, "/jobs?state=dead": 1, "/jobs?state=failed": 1, "/jobs?open=" + string(monday): 1,
	} {
		page := visit(path, "")
		if got := len(regexp.MustCompile(`repaired">|id="repair"`).FindAllString(page, -1)); got != want {
			t.Errorf("%s shows %d repairs, want %d", path, got, want)
		}
	}
	for _, path := range []string{"/", "/jobs"} {
		if page := visit(path, ""); !strings.Contains(page, "3 earlier runs, <b>1 failed</b>, 1 repaired") {
			t.Errorf("%s does not count the earlier runs: %s", path, page)
		}
	}
}

func TestPagesShowOutputAndAnswers(t *testing.T) {
	c := newCluster(t)
	c.logNode(func(_ nodeID, r *transport.LogRequest) (transport.LogReply, error) {
		return pieceOf(`{"loss": 0.310, "state": "=<b>"}`+"\n", r), nil
	})
	c.fail("n3", c.submit("name: one\nretry: {attempts: 1}\nrun: echo\n"), 0, 0, 1)
	top, _, _ := strings.Cut(c.browser()("/jobs/one", ""), `id="shards"`)
	if !strings.Contains(top, "0.310") {
		t.Errorf("the page of one task does not begin with its output: %s", top)
	}
	c.run("n3", c.submit("name: sweep\nshards: {items: [a, b]}\nrun: echo\n"), 0, 1)
	page := c.browser()("/jobs/sweep", "")
	header, _, _ := strings.Cut(c.browser()("/jobs/sweep/items/download", ""), "\r\n")
	if !strings.HasSuffix(header, `"loss","json_state"`) {
		t.Errorf("the file has the columns %s", header)
	}
	for _, cell := range []string{`data-h="loss">0.310<`, `data-h="json_state">=&lt;b&gt;<`, `data-h="loss"><`} {
		if !strings.Contains(page, cell) {
			t.Errorf("the page of a sweep lacks %s: %s", cell, page)
		}
	}
}
