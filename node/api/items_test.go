package api

import (
	"encoding/csv"
	"errors"
	"fmt"
	"html"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"

	"lanjobs/fsm"
	"lanjobs/node/web"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/spec/recipe"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/transport"
)

// deliver lets a shard succeed with some results.
func (c *cluster) deliver(job task.JobID, stage, shard int, files ...task.File) {
	c.t.Helper()
	fence := c.grant("n3", job, stage, shard)[0]
	c.confirm("n3", fence)
	c.do(0, &fsm.PutResults{Ref: task.ShardRef{Job: job, Stage: stage, Shard: shard}, Fence: fence, Files: files})
	c.exit("n3", job, stage, shard, fence, task.Outcome{End: task.EndExited})
}

func fileOf(name string, size int64) task.File {
	return task.File{Name: name, Mode: 0o644, Size: size, Sum: task.Sum(fmt.Sprintf("%064x", size))}
}

// itemsOf returns the rows of all pages of a list, as ITEM:STATE.
func (c *cluster) itemsOf(path string) (rows []string) {
	c.t.Helper()
	for after := ""; ; {
		var list apitype.ItemList
		c.get(path + "&after=" + after).ok(&list)
		if list.Earlier != len(rows) {
			c.t.Errorf("%s: %d items are said to come before item %d", path, list.Earlier, len(rows))
		}
		for _, s := range list.Items {
			rows = append(rows, task.Map(s.Rows, func(r apitype.ItemView) string { return r.Item + ":" + r.State })...)
		}
		after = list.Next
		if after == "" {
			return rows
		}
	}
}

// csvOf downloads a job's table, and returns some columns of each row.
func (c *cluster) csvOf(job string, columns ...string) (rows []string) {
	c.t.Helper()
	all, err := csv.NewReader(strings.NewReader(strings.TrimPrefix(c.browser()("/jobs/"+job+"/items/download", ""), "\ufeff"))).ReadAll()
	if err != nil {
		c.t.Fatal(err)
	}
	for _, name := range columns {
		if !slices.Contains(all[0], name) {
			c.t.Fatalf("the header %q lacks %s", all[0], name)
		}
	}
	for _, row := range all[1:] {
		rows = append(rows, strings.Join(task.Map(columns, func(name string) string { return row[slices.Index(all[0], name)] }), "|"))
	}
	return rows
}

func wantRows(t *testing.T, got []string, want ...string) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Errorf("the rows are %q, want %q", got, want)
	}
}

func TestItemsOfDividedBatchesAreInTheOrderOfTheList(t *testing.T) {
	c := newCluster(t)
	id := c.submit("name: hello\nshards: {items: [a, b, c, d, e, f], size: 3}\nretry: {attempts: 1}\nrun: lanjobs task next\n")
	takeTwo := func(shard int) task.Fence {
		ref, fence := task.ShardRef{Job: id, Shard: shard}, c.grant("n3", id, 0, shard)[0]
		c.confirm("n3", fence)
		for n := range 2 {
			c.do(0, &fsm.Next{Ref: ref, Fence: fence, Step: task.Step{Position: int64(3*shard + n)}})
		}
		return fence
	}
	c.exit("n3", id, 0, 0, takeTwo(0), task.Outcome{End: task.EndExited, ExitCode: 1})
	takeTwo(1)
	for limit := 1; limit <= 7; limit++ {
		path := fmt.Sprint("/v1/jobs/hello/items?limit=", limit)
		wantRows(t, c.itemsOf(path), "a:succeeded", "b:failed", "c:pending", "d:succeeded", "e:running", "f:pending")
		wantRows(t, c.itemsOf(path+"&state=pending,failed"), "b:failed", "c:pending", "f:pending")
	}
	c.get("/v1/jobs/hello/items?stage=mian").problem(http.StatusNotFound, "not_found", "main")
}

func TestARangeHasARowForEachShard(t *testing.T) {
	c := newCluster(t)
	spec := c.state.Jobs.Get(c.submit("name: plain\nshards: 3\nrun: echo\n")).Spec.Spec
	spec.Name, spec.Stages = "hello", slices.Clone(spec.Stages)
	spec.Stages[0].Range = &task.RangeSpec{Start: 10, End: 31, Size: 10}
	c.submitSpec(&spec)
	wantRows(t, c.itemsOf("/v1/jobs/hello/items?limit=1"), ":pending", ":pending", ":pending")
	wantRows(t, c.csvOf("hello", "item"), "'10–19", "'20–29", "30")
}

func TestResultsOfABatchGoToTheItemThatTheyAreNamedAfter(t *testing.T) {
	c := newCluster(t)
	c.printsItsName()
	id := c.submit("name: hello\nshards: {items: [in/a.wav, in/a.1.wav, x/b.wav, y/b.wav], size: 4}\nresults: ['*']\ncommand: [echo, '${LANJOBS_ITEMS}']\n")
	c.deliver(id, 0, 0, fileOf("a.1.txt", 1), fileOf("a.wav.txt", 2), fileOf("b.txt", 3))
	wantRows(t, c.csvOf("hello", "item", "results", "last_line"), "in/a.wav|a.wav.txt\nb.txt|x1 stdout;", "in/a.1.wav|a.1.txt|", "x/b.wav||", "y/b.wav||")
}

func TestTableHasTheAnswerOrTheError(t *testing.T) {
	c := newCluster(t)
	id := c.submit("name: hello\nshards: {items: [a, b, c, d, e, f]}\nretry: {attempts: 1}\nrun: echo\n")
	c.run("n3", id, 0, 0, 1, 2)
	c.fail("n3", id, 0, 3, 1)
	c.confirm("n3", c.grant("n3", id, 0, 4)...)
	logs := map[string]string{
		"x1 stdout": "start\n=1+2\n\n", "x1 stderr": "warning\n", "x2 stderr": "1%\r\x1b[32mready\x1b[0m", "x3 stdout": strings.Repeat("x", 40_000),
		"x4 stdout": "flushed late\n", "x4 stderr": "<error>\n", "x5 ": "epoch 3\n",
	}
	c.logNode(func(_ nodeID, r *transport.LogRequest) (transport.LogReply, error) {
		return pieceOf(logs[string(r.Execution)+" "+r.Stream], r), nil
	})
	rows := c.csvOf("hello", "item", "state", "machine", "last_line", "note")
	if long := rows[2]; len(long) > 32_767 || !strings.Contains(long, "too long") {
		t.Errorf("the long line has %d bytes, and ends with %q", len(long), long[len(long)-60:])
	}
	wantRows(t, slices.Delete(rows, 2, 3), "a|succeeded|nas|'=1+2|", "b|succeeded|nas|ready|", "d|failed|nas|<error>|exit 1 on nas", "e|running|nas|epoch 3|", "f|pending|||")
	if page := c.browser()("/jobs/hello", ""); !strings.Contains(page, "<samp>=1&#43;2</samp>") || !strings.Contains(page, "<samp>&lt;error&gt;</samp>") {
		t.Errorf("the page lacks the lines: %s", page)
	}
}

func TestAnswersBecomeColumns(t *testing.T) {
	c := newCluster(t)
	id := c.submit("name: hello\nshards: {items: [a, b, c]}\nrun: echo\n")
	fence := c.grant("n3", id, 0, 0)[0]
	c.confirm("n3", fence)
	c.do(0, &fsm.PutOutput{Ref: task.ShardRef{Job: id}, Fence: fence, Output: task.KV{Name: "model", Value: "a.pt"}})
	c.exit("n3", id, 0, 0, fence, task.Outcome{End: task.EndExited})
	c.run("n3", id, 0, 1)
	logs := map[string]string{"x1 stdout": `{"loss": -1e-5}`, "x2 stderr": `{"state": "CA", "loss": NaN}`}
	c.logNode(func(_ nodeID, r *transport.LogRequest) (transport.LogReply, error) {
		return pieceOf(logs[string(r.Execution)+" "+r.Stream], r), nil
	})
	wantRows(t, c.csvOf("hello", "item", "state", "model", "loss", "json_state"), "a|succeeded|a.pt|-1e-5|", "b|succeeded||NaN|CA", "c|pending|||")
	if file := c.browser()("/jobs/hello/items/download", ""); !strings.HasPrefix(file, "\ufeff\"item\",") {
		t.Errorf("Excel needs a byte order mark: %q", file)
	}
}

func TestRowsSayThatTheirMachineIsOff(t *testing.T) {
	c := newCluster(t)
	id := c.submit("name: hello\nshards: 2\nretry: {attempts: 1}\nrun: echo\n")
	c.run("n3", id, 0, 0)
	c.fail("n3", id, 0, 1, 1)
	c.do(0, &fsm.SetOnline{Node: "n3"})
	delete(c.seen, "n3")
	wantRows(t, c.csvOf("hello", "last_line"), "", "KeyError: 'a'")
	for _, text := range append(c.csvOf("hello", "note"), c.browser()("/jobs/hello", "")) {
		if !strings.Contains(text, "no other machine has a copy") {
			t.Errorf("no reason in %q", text)
		}
	}
}

func TestColumnsOfTheUserKeepTheirNames(t *testing.T) {
	c := newCluster(t)
	spec := c.state.Jobs.Get(c.submit("name: plain\nshards: {items: ['Ohio,007']}\nrun: echo\n")).Spec.Spec
	spec.Name, spec.Stages = "hello", slices.Clone(spec.Stages)
	spec.Stages[0].Columns = []string{"state", "lanjobs_state"}
	c.submitSpec(&spec)
	wantRows(t, c.csvOf("hello", "state", "lanjobs_state", "lanjobs_lanjobs_state"), "Ohio|'007|pending")
}

func TestPagesOfTheTableShowEachItemOnce(t *testing.T) {
	const items = 60
	c := newCluster(t)
	c.submit(fmt.Sprintf("name: hello\nshards: %d\nrun: echo\n", items))
	visit, row := c.browser(), regexp.MustCompile(`>task (\d+)</a></td>`)
	walk := func(path, button string) (seen []string) {
		further := regexp.MustCompile(`href="([^"#]*)#shards" rel="` + button)
		for link := []string{"", path}; link != nil; {
			page := visit(html.UnescapeString(link[1]), "")
			seen = append(seen, row.FindAllString(page, -1)...)
			link = further.FindStringSubmatch(page)
		}
		return seen
	}
	last := regexp.MustCompile(`href="([^"#]*)#shards">Last`).FindStringSubmatch(visit("/jobs/hello", ""))[1]
	for _, seen := range [][]string{walk("/jobs/hello", "next"), walk(last, "prev")} {
		slices.Sort(seen)
		if len(seen) != items || len(slices.Compact(seen)) != items {
			t.Errorf("the pages have %q", seen)
		}
	}
	wantRows(t, c.csvOf("hello", "item")[:1], "main/0")
	if got := walk("/jobs/hello?stage=main&state=&after=0.39", "next"); len(got) != items-40 {
		t.Errorf("a link of 0.6.0 leads to %d rows", len(got))
	}
}

// transportFunc implements http.RoundTripper.
type transportFunc func(*http.Request) (*http.Response, error)

func (f transportFunc) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

func TestCSVHasEveryRowOrBreaksTheConnection(t *testing.T) {
	tier.Medium(t)
	const items = 5001 // more than one request lists
	c := newCluster(t)
	c.printsItsName()
	c.run("n3", c.submit(fmt.Sprintf("name: hello\nshards: %d\nrun: echo\n", items)), 0, items-1)
	if rows := c.csvOf("hello", "shard", "last_line"); len(rows) != items || rows[items-1] != "main/5000|x1 stdout;" {
		t.Errorf("%d rows, the last is %q", len(rows), rows[len(rows)-1])
	}
	for _, broken := range []string{"after=0.", "/stream"} {
		api := transportFunc(func(r *http.Request) (*http.Response, error) {
			if strings.Contains(r.URL.String(), broken) {
				return nil, io.ErrClosedPipe
			}
			return transport.HandlerConn{Handler: c.api}.RoundTrip(r.WithContext(WithBy(r.Context(), "anna")))
		})
		server := httptest.NewServer(web.New(web.Config{API: api, Clock: newClock(), Log: slog.New(slog.DiscardHandler)}))
		t.Cleanup(server.Close)
		resp, err := http.Get(server.URL + "/jobs/hello/items/download")
		if err != nil {
			t.Fatal(err)
		}
		defer resp.Body.Close()
		if n, err := io.Copy(io.Discard, resp.Body); !errors.Is(err, io.ErrUnexpectedEOF) {
			t.Errorf("without %s: %d bytes, %v", broken, n, err)
		}
	}
}

func TestSpaceSavedCountsOnlyFinishedVideos(t *testing.T) {
	c := newCluster(t)
	c.printsItsName()
	library, diags := recipe.NewLibrary("Videos", map[string]string{}, nil)
	if library == nil {
		t.Fatal(diags)
	}
	id := c.submitSpec(library.Job([]recipe.Video{
		{File: fileOf("Videos/long.mov", 9000), Long: true}, {File: fileOf("Videos/a.mov", 1000)}, {File: fileOf("Videos/b.mov", 100)}, {File: fileOf("Videos/c.mov", 500)},
	}))
	const convert = 3
	c.deliver(id, convert, 0, fileOf("Videos-small/a.mp4", 300))
	c.deliver(id, convert, 1, fileOf("Videos-small/b.mp4", 150))
	if page := c.browser()("/jobs/video", ""); !strings.Contains(page, "650 B saved (59%)") || !strings.Contains(page, "2 of 4 videos. 1 video became larger") {
		t.Errorf("the page has %s", page)
	}
	wantRows(t, c.csvOf("video", "item", "original_bytes", "result_bytes"), "Videos/long.mov||", "Videos/a.mov|1000|300", "Videos/b.mov|100|150", "Videos/c.mov||")
}

func TestOnlyAFinishedJobCanBeDeletedOnItsPage(t *testing.T) {
	c := newCluster(t)
	c.printsItsName()
	id := c.submit("name: hello\nresults: ['*']\nrun: echo\n")
	visit, path := c.browser(), "/jobs/"+string(id)+"/delete"
	if strings.Contains(visit("/jobs/hello", ""), path) {
		t.Error("a job that waits has the button")
	}
	c.deliver(id, 0, 0, fileOf("a.txt", 1))
	if !strings.Contains(visit("/jobs/hello", ""), path) || !strings.Contains(visit("/jobs/hello/delete", ""), `action="`+path) {
		t.Error("the finished job has no button, or the question does not name it by its id")
	}
	for range 2 { // a double click
		visit(path, "request=r1&back=/jobs")
	}
	c.get("/v1/jobs/hello").problem(http.StatusNotFound, "not_found", "hello")
}
