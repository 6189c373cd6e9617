package web

import (
	"html"
	"io"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/sysclock"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/transport"
	"lanjobs/transport/apitest"
)

// fakeAPI serves the golden files of the API's tests, which describe a busy cluster.
type fakeAPI struct {
	apitest.Fake
	setUp sync.Once

	role    string
	replace func(path, reply string) string // if not nil, modifies each response
	results map[string]string               // if not nil, the results of the job jfilm
	submit  http.HandlerFunc                // if not nil, answers POST /v1/jobs
	mu      sync.Mutex
	printed string      // output of each attempt, guarded by mu
	log     fakeLog     // what has happened to that output
	asked   []string    // method and path of each request that changes something
	stream  chan string // the lines that GET /v1/events?follow=1 sends; may be nil
}

func (a *fakeAPI) RoundTrip(r *http.Request) (*http.Response, error) {
	a.setUp.Do(func() {
		a.Rewrite = a.changed // a test may set replace later
		a.serveWrites()
		a.serveCluster()
		a.serveFilm()
		a.serveSweep()
		a.serveTasks()
	})
	return transport.HandlerConn{Handler: a}.RoundTrip(r)
}

func (a *fakeAPI) changed(path, reply string) string {
	if a.replace != nil {
		return a.replace(path, reply)
	}
	return reply
}

// serveWrites accepts every write, except for the second retry of a job.
func (a *fakeAPI) serveWrites() {
	for _, method := range []string{http.MethodPost, http.MethodPut, http.MethodPatch, http.MethodDelete} {
		a.HandleRaw(apitype.Request{Method: method, Path: apitype.Prefix}, func(w http.ResponseWriter, r *http.Request) {
			switch {
			case strings.HasSuffix(r.URL.Path, "/retry/preview"):
				_, _ = io.WriteString(w, `{}`)
			case a.submit != nil && r.Method == http.MethodPost:
				a.submit(w, r)
			case strings.HasSuffix(r.URL.Path, "/retry") && slices.Contains(a.asked, "POST "+r.URL.Path):
				transport.WriteProblem(w, r, task.NewProblem(task.ErrConflict, "nothing to retry", ""))
			default:
				a.asked = append(a.asked, r.Method+" "+r.URL.RequestURI())
				_, _ = io.Copy(io.Discard, r.Body)
				_, _ = io.WriteString(w, `{"id":"j1","name":"hello"}`)
			}
		})
	}
}

func (a *fakeAPI) serveCluster() {
	a.ReplyJSON(apitype.GetStatus, golden("status"))
	a.ReplyJSON(apitype.ListDead, golden("dead"))
	a.ReplyJSON(apitype.ListSchedules, golden("schedules"))
	a.ReplyJSON(apitype.GetSchedule, golden("schedule"))
	a.ReplyJSON(apitype.ListQueues, golden("queues"))
	a.ReplyJSON(apitype.ListNodes, golden("nodes"))
	a.ReplyJSON(apitype.GetNode, golden("node"))
	a.ReplyJSON(apitype.ListEvents, golden("events"))
	a.ReplyJSON(apitype.ListAlerts, golden("alerts"))
	a.ReplyJSON(apitype.ListSilences, golden("silences"))
	a.ReplyJSON(apitype.ListChannels, golden("channels"))
	a.ReplyJSON(apitype.ListRules, golden("rules"))
	a.ReplyJSON(apitype.ListJobs, golden("jobs"))
	a.ReplyJSON(apitype.ListFolds, golden("jobs"))
	a.ReplyJSON(apitype.GetJob, golden("job"))
	a.ReplyJSON(apitype.ListShards, golden("shards"))
	a.Reply(apitype.ListItems, goldenItems)
	a.Reply(apitype.GetLog, func(*http.Request) apitype.Bytes { return []byte("frame 12\n") })
	a.ReplyJSON(apitype.ExplainShards, golden("why"))
	a.ReplyJSON(apitype.GetTimeline, golden("timeline"))
	a.ReplyJSON(apitype.ListLeases, `{}`)
	a.ReplyJSON(apitype.GetStorage, `{"bytes":3000000,"kinds":[{"kind":"job_files","files":2,"bytes":3000000,"freed_by":"rm <old>"},{"kind":"set_aside"}]}`)
	a.ReplyJSON(apitype.ListPairings, `{"items":[{"node_id":"n9","name":"attic","os":"linux","arch":"arm64","address":"192.168.1.9","asked_seconds":42}]}`)
	a.ReplyJSON(apitype.ListClients, `{"items":[{"id":"c1","name":"browser-on-iPhone","role":"viewer","created_by":"anna","created":"2026-11-28T10:00:00Z"},{"id":"c2","name":"benapitype.laptop","role":"operator","created_by":"anna","created":"2026-11-20T10:00:00Z"}]}`)
	a.ReplyJSON(apitype.RunDoctor, `{"items":[{"node":"n4","name":"pc-win","findings":[{"check":"service","level":"warn","text":"not installed","fix":"lanjobs service install"}]}]}`)
	a.ReplyJSON(apitype.ListTokens, `{"items":[{"id":"t1a2b3c4","left_seconds":3000,"uses_left":1,"role":"viewer","created_by":"anna"}]}`)
	a.ReplyJSON(apitype.ListLeases.At("n3"), `{"items":[{"job":"jfilm","job_name":"film","stage":"main","shard":3,"item":"in/take 3.mov","state":"running"}]}`)
	a.ReplyJSON(apitype.ListLeases.At("n4"), `{"items":[{"job":"j7k3q9","job_name":"transcode","stage":"segments","shard":5,"state":"running","progress":"30%","lease_seconds":281,"submitted_by":"<anna>","elapsed_seconds":252}]}`)
	a.ReplyJSON(apitype.SearchOutput, `{"lines":[{"stage":"segments","shard":3,"attempt":1,"offset":7,"time":"2026-12-21T12:00:00Z","text":"Out of <b>memory"}],"note":"nas is silent"}`)
	a.ReplyJSON(apitype.GetShard, `{"stage":"segments","shard":3,"state":"running","attempt":2,"attempt_list":[{"attempt":2,"node_name":"nas","state":"running"}]}`)
	hours := strings.Repeat("0,1,4,2,3,5,0,2,", 5)
	line := `{"waiting":[-1,-1,` + hours + `0],"active":[-1,-1,` + hours + `2],"done":[-1,-1,` + hours + `9],"failed":[-1,-1,` + strings.Repeat("0,", 40) + `1]}`
	a.ReplyJSON(apitype.GetHistory, `{"step_seconds":1800,"cluster":`+line+`,"queues":{"default":`+line+`},"nodes":{"n4":`+line+`}}`)
	a.Reply(apitype.WhoAmI, func(*http.Request) apitype.WhoView { return apitype.WhoView{By: "anna", Role: a.role} })
	const source = "name: transcode\nrun: ./encode.sh\n"
	a.Handle(apitype.GetJobFile, func(*http.Request) (apitype.Bytes, error) { return []byte(source), a.refuseViewers() })
	a.Handle(apitype.GetJobSpec, func(*http.Request) (task.Spec, error) { return task.Spec{Source: source}, a.refuseViewers() })
	a.HandleRaw(apitype.GetOutputPage.Request, a.serveStream)
	a.HandleRaw(apitype.FollowEvents.Request, func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusOK)
		for line := range a.stream {
			_, _ = io.WriteString(w, line)
		}
	})
}

func (a *fakeAPI) refuseViewers() error {
	if a.role == "viewer" {
		return task.NewProblem(task.ErrNotAllowed, "viewers cannot read job files", "")
	}
	return nil
}

func golden(name string) string {
	text, err := os.ReadFile("../api/testdata/" + name + ".json")
	if err != nil {
		panic(err)
	}
	return string(text)
}

func site(a http.RoundTripper) http.Handler {
	return New(Config{API: a, Clock: stillClock{Clock: sysclock.New()}, Log: slog.New(slog.DiscardHandler)})
}

func visitPage(t *testing.T, h http.Handler, path string) (code int, page string) {
	t.Helper()
	w := httptest.NewRecorder()
	h.ServeHTTP(w, httptest.NewRequest(http.MethodGet, "http://127.0.0.1:7421"+path, nil))
	return w.Code, w.Body.String()
}

// paths has an example URL for each page.
var paths = []string{"/", "/jobs", "/jobs?state=dead", "/jobs?state=failed", "/jobs/j7k3q9", "/jobs/j7k3q9/segments/3", "/jobs/j7k3q9/segments/3?q=memory&times=1", "/jobs/j7k3q9/segments/3?from=0", "/jobs/j7k3q9/search?q=memory",
	"/jobs/j7k3q9/cancel", "/jobs/j7k3q9/output", "/jobs/j7k3q9?tab=events", "/jobs/j7k3q9?tab=file", "/jobs/jfilm", "/jobs/jsweep", "/jobs/jsweep/delete", "/jobs/jfilm/results", "/jobs/jfilm/main/0", "/jobs/jfilm/main/0/file?name=out/frame1.png",
	"/jobs/jtask", "/jobs/jtask/main/0", "/jobs/jtask/main/0/facts", "/jobs/jtask/main/0/stop", "/jobs/jtask/main/0/time", "/jobs/jtask/main/1", "/jobs/jtask/main/2",
	"/machines/n4/check", "/machines/n4/yield", "/schedules", "/queues", "/machines", "/machines/n4", "/alerts", "/events", "/cluster",
	"/jobs/jfilm/main/0/file/film?name=out/film.mkv", "/new", "/new?recipe=film", "/new?from=jfilm", "/new?edit=jfilm"}

var (
	links = regexp.MustCompile(`(?:href|src)="([^"]*)"`)
	forms = regexp.MustCompile(`<form method="post" action="([^"]*)"`)
	// asksOrReports matches the forms of a task that answer with a page.
	asksOrReports = regexp.MustCompile(`^/jobs/.*/(time|again)($|\?)|/yield$`)
	parts         = regexp.MustCompile(`<[a-z]+ [^>]*data-topics="[^>]*>`)
)

// Every page renders from the API's responses, and links only to pages and actions that exist.
func TestPagesHaveNoBrokenLinks(t *testing.T) {
	tier.Slow(t)
	api := &fakeAPI{role: "admin"}
	h := site(api)
	seen := map[string]bool{}
	for _, path := range paths {
		code, page := visitPage(t, h, path)
		if code != http.StatusOK {
			t.Errorf("%s: %d\n%s", path, code, page)
		}
		if len(page) > 120_000 {
			t.Errorf("%s has %d bytes", path, len(page))
		}
		for _, part := range parts.FindAllString(page, -1) {
			if !strings.Contains(part, ` id="`) {
				t.Errorf("%s: the script cannot replace %s: it has no id", path, part)
			}
		}
		for _, m := range links.FindAllStringSubmatch(page, -1) {
			link, _, _ := strings.Cut(html.UnescapeString(m[1]), "#")
			if seen[link] || !strings.HasPrefix(link, "/") || strings.Contains(link, "/download") {
				continue
			}
			seen[link] = true
			if code, _ := visitPage(t, h, link); code != http.StatusOK && !strings.Contains(link, "damaged.png") {
				t.Errorf("%s leads to %s, which answers %d", path, link, code)
			}
		}
		for _, m := range forms.FindAllStringSubmatch(page, -1) {
			if strings.HasPrefix(m[1], "/theme") || m[1] == "/cluster" || asksOrReports.MatchString(m[1]) { // these forms have their own handlers
				continue
			}
			api.asked = nil
			form := url.Values{"request": {"r1"}, "back": {path}, "name": {"phone"}}
			r := httptest.NewRequest(http.MethodPost, "http://127.0.0.1:7421"+html.UnescapeString(m[1]), strings.NewReader(form.Encode()))
			r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
			if m[1] == "/new" {
				r = jobRequest("/new", strings.NewReader(formOf("job", "name: x")))
			}
			w := httptest.NewRecorder()
			h.ServeHTTP(w, r)
			if w.Code != http.StatusSeeOther || len(api.asked) == 0 {
				t.Errorf("%s has a form for %s, which answers %d and asks %q", path, m[1], w.Code, api.asked)
			}
		}
	}
	if len(seen) < 20 {
		t.Errorf("only %d links were found", len(seen))
	}
}

func TestPagesShowTheLastDay(t *testing.T) {
	h := site(&fakeAPI{role: "viewer"})
	for path, curves := range map[string]int{"/": 4, "/queues": 1, "/machines": 1, "/machines/n4": 4, "/schedules": 0} {
		if _, page := visitPage(t, h, path); strings.Count(page, `<svg class="curve"`) != curves {
			t.Errorf("%s does not have %d curves: %s", path, curves, page)
		}
	}
}

func TestChartsHaveATimeAxis(t *testing.T) {
	_, page := visitPage(t, site(&fakeAPI{role: "viewer"}), "/")
	if strings.Count(page, `class="axis"`) != strings.Count(page, `class="curve"`) {
		t.Errorf("a chart has no axis: %s", page)
	}
}

func TestEachSuccessHasTheSameSign(t *testing.T) {
	for _, state := range task.JobStates {
		if (signOf(state) == signOf(task.JobSucceeded)) != state.Successful() {
			t.Errorf("%s has the sign %s", state, signOf(state))
		}
	}
}

func TestViewersGetNoFormsAndNoJobFiles(t *testing.T) {
	h := site(&fakeAPI{role: "viewer"})
	for _, path := range paths {
		code, page := visitPage(t, h, path)
		forOperators := strings.HasPrefix(path, "/new") || slices.Contains([]string{"delete", "cancel", "stop", "time", "yield"}, path[strings.LastIndex(path, "/")+1:])
		if (code == http.StatusOK) == forOperators || len(forms.FindAllString(page, -1)) > 1 || strings.Contains(page, "encode.sh") {
			t.Errorf("%s for a viewer (%d) has a form or a job file", path, code)
		}
	}
}

func TestUntrustedTextIsEscaped(t *testing.T) {
	const hostile = `<script>alert(1)</script>\u202e\u001b[2J\"><img src=x onerror=alert(1)>`
	names := regexp.MustCompile(`"(name|node_name|job_name|text|fix|about|only|problem|by|acknowledged_by|sentence|note|reason|item|error|tail|last|why|when|value|help|description|default|command)": "[^"]*"`)
	h := site(&fakeAPI{role: "admin", replace: func(_, reply string) string {
		return names.ReplaceAllString(reply, `"$1": "`+strings.ReplaceAll(hostile, `$`, `$$`)+`"`)
	}})
	for _, path := range paths { // the values in the fields of a form must stay as they are
		if _, page := visitPage(t, h, path); strings.Contains(page, "<script>alert") || strings.Contains(page, "<img src=x") || !strings.HasPrefix(path, "/new") && strings.ContainsAny(page, "\u202e\x1b") {
			t.Errorf("%s has a foreign element", path)
		}
	}
}

func TestOtherSitesCannotAct(t *testing.T) {
	for _, act := range []string{"cancel", "delete"} {
		api := &fakeAPI{role: "admin"}
		r := httptest.NewRequest(http.MethodPost, "http://127.0.0.1:7421/jobs/j1/"+act, nil)
		r.Header.Set("Sec-Fetch-Site", "cross-site")
		w := httptest.NewRecorder()
		site(api).ServeHTTP(w, r)
		if w.Code != http.StatusForbidden || len(api.asked) > 0 {
			t.Errorf("a page of another site got %d and did %q", w.Code, api.asked)
		}
	}
}

func TestFormsRedirectOnlyToThisSite(t *testing.T) {
	for _, to := range []string{"https://example.com/", "//example.com/", "javascript:alert(1)", `/\example.com`, ""} {
		r := httptest.NewRequest(http.MethodPost, "http://127.0.0.1:7421/jobs/j1/cancel", strings.NewReader(url.Values{"back": {to}}.Encode()))
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		w := httptest.NewRecorder()
		site(&fakeAPI{role: "admin"}).ServeHTTP(w, r)
		if got := w.Header().Get("Location"); got != "/" && got != "/%5Cexample.com" {
			t.Errorf("after %q the browser goes to %q", to, got)
		}
	}
}

func TestOutputKeepsColoursOnly(t *testing.T) {
	for text, want := range map[string]string{
		"plain\n":                      "<span>plain\n</span>",
		"\x1b[1;31mbad\x1b[0m <b>":     `<span><i class="bold red">bad</i> &lt;b&gt;` + "\n</span>",
		"\x1b[38;5;33mazure":           "<span>azure\n</span>",
		"\x1b[32;48;2;0;0;31;1mok":     `<span><i class="bold green">ok</i>` + "\n</span>",
		"10%\r20%\r30%\n":              "<span>30%\n</span>",
		"\x1b[2J\x1b]0;title\x07clear": "<span>clear\n</span>",
		"a\u202eb\x00c":                "<span>abc\n</span>",
	} {
		if got := string(colours([]byte(text), false)); got != want {
			t.Errorf("%q became %q, want %q", text, got, want)
		}
	}
}

func TestEventsMarkTopicsAsStale(t *testing.T) {
	for kind, want := range map[task.EventKind][]string{
		task.EventLeaseRenew: {"j1"}, task.EventJobState: {"events", "j1", "jobs"}, task.EventNodeDrain: {"events", "j1", "machines"},
	} {
		topics := map[string]bool{}
		addTopics(topics, &task.Event{Kind: kind, Job: "j1"})
		if got := slices.Sorted(maps.Keys(topics)); !slices.Equal(got, want) {
			t.Errorf("%s makes %q old, want %q", kind, got, want)
		}
	}
}

func post(h http.Handler, path string, form url.Values) *httptest.ResponseRecorder {
	r := httptest.NewRequest(http.MethodPost, "http://127.0.0.1:7421"+path, strings.NewReader(form.Encode()))
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	return w
}

// A bulk action button sends the list's filter, the states to which the action applies, and the number of jobs that the user saw.
func TestActsOnAllJobsOfAList(t *testing.T) {
	api := &fakeAPI{role: "operator", replace: func(_, reply string) string {
		return strings.Replace(reply, `"counts": {`, `"counts": {"running": 3, "pending": 4, "failed": 5}, "unused": {`, 1)
	}}
	h := site(api)
	_, page := visitPage(t, h, "/jobs?q=film&state=running")
	if !strings.Contains(page, "Cancel 3 unfinished jobs") || strings.Contains(page, "Run the failed") || !strings.Contains(page, "failed tasks <b>1</b>") {
		t.Error("the list of running jobs has the wrong buttons or counts")
	}
	action := regexp.MustCompile(`action="(/jobs/cancel[^"]*)"`).FindStringSubmatch(page)
	if action == nil {
		t.Fatal("there is no button to cancel all")
	}
	post(h, html.UnescapeString(action[1]), nil)
	if want := []string{"POST /v1/jobs/cancel?expect=3&search=film&state=running"}; !slices.Equal(api.asked, want) {
		t.Errorf("the button asks %q, want %q", api.asked, want)
	}
}

func TestFailedShardsOfOneErrorRunAgainTogether(t *testing.T) {
	all := groupByError([]apitype.DeadGroup{{Error: "exit 1", Count: 2, Retry: "lanjobs retry j1/main/3,4"}, {Error: "exit 2", Count: 1, Retry: "lanjobs retry j1/main/5"}, {Error: "exit 1", Count: 1, Retry: "lanjobs retry j2/main"}})
	if len(all) != 2 || all[0].Count != 3 {
		t.Fatalf("grouped as %+v", all)
	}
	api := &fakeAPI{role: "operator"}
	post(site(api), all[0].Retry, nil)
	if want := []string{"POST /v1/jobs/j1/retry", "POST /v1/jobs/j2/retry"}; !slices.Equal(api.asked, want) {
		t.Errorf("the button asks %q, want %q", api.asked, want)
	}
}

// Retrying a stage also resets the later stages of its job, so their own retry finds nothing to do.
func TestFailedStagesOfOneJobRunAgainTogether(t *testing.T) {
	all := groupByError([]apitype.DeadGroup{{Error: "exit 1", Retry: "lanjobs retry j1/save"}, {Error: "exit 1", Retry: "lanjobs retry j1/tell"}})
	if w := post(site(&fakeAPI{role: "operator"}), all[0].Retry, nil); w.Code != http.StatusSeeOther {
		t.Errorf("the button answers %d", w.Code)
	}
}

func TestTheRetryButtonReplacesTheNote(t *testing.T) {
	for _, c := range []struct {
		state  task.JobState
		failed int
		want   string
	}{{task.JobFailed, 1, ""}, {task.JobPartial, 1, ""}, {task.JobFailed, 0, "any words"}, {task.JobRunning, 1, "any words"}} {
		if got := noteOf(apitype.JobView{State: c.state, Shards: apitype.Counts{Failed: c.failed}, Note: "any words"}); got != c.want {
			t.Errorf("%s with %d failed shards: %q, want %q", c.state, c.failed, got, c.want)
		}
	}
}

func TestEveryEventHasASentence(t *testing.T) {
	for _, kind := range task.EventKinds {
		if sentences[kind] == "" {
			t.Errorf("%s has none", kind)
		}
	}
	for want, e := range map[string]task.Event{
		"nas got task 9 of segments (attempt 2)":                {Kind: task.EventLeaseGrant, NodeName: "nas", Stage: "segments", Shards: "9", Attempt: 2},
		"The job was cancelled: too slow (anna)":                {Kind: task.EventJobState, To: "cancelled", Reason: "too slow", By: "anna"},
		"Access was given to phone as viewer (anna)":            {Kind: task.EventClientAdmit, Reason: "phone as viewer", By: "anna"},
		"pc-win lost task 1 of segments: lease was not renewed": {Kind: task.EventLeaseExpire, NodeName: "pc-win", Stage: "segments", Shards: "1", Reason: "lease was not renewed"},
	} {
		if got := say(namedEvent{Event: e}); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

func TestClusterSaysWhichFailuresItSurvives(t *testing.T) {
	s := &apitype.ClusterView{Survives: 0, Nodes: []apitype.NodeView{{Name: "a", Role: "leader", State: "ready"}, {Name: "b", Role: "voter", State: "ready"}, {Name: "c", Role: "voter", State: "silent"}, {Name: "d", Role: "worker"}}}
	want := []failure{{false, "if a fails"}, {false, "if b fails"}, {true, "while c does not answer"}}
	if got := failures(s); !slices.Equal(got, want) {
		t.Errorf("%+v", got)
	}
}

func TestThemeIsRemembered(t *testing.T) {
	h := site(&fakeAPI{role: "viewer"})
	w := post(h, "/theme?to=dark", url.Values{"back": {"/jobs"}})
	r := httptest.NewRequest(http.MethodGet, "http://127.0.0.1:7421"+w.Header().Get("Location"), nil)
	r.AddCookie(w.Result().Cookies()[0])
	page := httptest.NewRecorder()
	h.ServeHTTP(page, r)
	if !strings.Contains(page.Body.String(), `<html lang="en" class="dark">`) {
		t.Error("the page is not dark")
	}
}

func TestScriptsAreSmall(t *testing.T) {
	scripts, err := files.ReadDir("static")
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range scripts {
		text, err := files.ReadFile("static/" + f.Name())
		size := len(strings.Join(strings.Fields(string(text)), "")) // spaces are up to the formatter
		if err != nil || strings.HasSuffix(f.Name(), ".js") && size > 2048 {
			t.Errorf("%s has %d bytes without spaces (%v)", f.Name(), size, err)
		}
	}
}

func TestACodeLetsAMachineIn(t *testing.T) {
	api := &fakeAPI{role: "admin"}
	h := site(api)
	page := post(h, "/cluster", url.Values{"code": {"ABCD-EFGH"}, "request": {"r1"}}).Body.String()
	if !strings.Contains(page, "<strong>hello</strong> has this code") || !strings.Contains(page, `action="/pairings/j1/approve"`) {
		t.Fatalf("the page does not ask about the machine: %s", page)
	}
	post(h, "/pairings/j1/approve", url.Values{"request": {"r2"}, "worker": {"1"}})
	if want := []string{"POST /v1/pairings", "POST /v1/pairings/j1/approve"}; !slices.Equal(api.asked, want) {
		t.Errorf("it asks %q, want %q", api.asked, want)
	}
}

func TestLoginIsCheckedBeforeTheJobFormIsRead(t *testing.T) {
	refuse := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { transport.WriteProblem(w, r, task.ErrNoLeader) })
	form := strings.NewReader(formOf("job", "x"))
	postJob(site(transport.HandlerConn{Handler: refuse}), "/new", form)
	if form.Len() == 0 {
		t.Error("the form was read before the API knew its sender")
	}
}
