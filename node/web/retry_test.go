package web

import (
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/transport"
	"lanjobs/transport/apitest"
)

// repeatingAPI is a fakeAPI on which each retry would repeat finished shards.
type repeatingAPI struct {
	*fakeAPI
	keepable  int
	lostFiles int          // if set, the retries only replace these files
	succeeded task.Instant // when the newest success has ended
	retries   []string     // the query and the body of each
}

func (a *repeatingAPI) RoundTrip(r *http.Request) (*http.Response, error) {
	var reply any
	switch {
	case strings.HasSuffix(r.URL.Path, "/retry/preview"):
		body := apitest.BodyOf(apitype.PreviewRetry, r)
		if body.Seen != 0 && body.Seen < a.succeeded {
			a.Refuse = func(*http.Request) error {
				return task.NewProblem(task.ErrStaleFence, "a task has succeeded since", "")
			}
			defer func() { a.Refuse = nil }()
			return a.fakeAPI.RoundTrip(r)
		}
		preview := apitype.RetryPreview{Notes: []string{"Stage align repeats 3 finished tasks."}, Keepable: a.keepable, Seen: a.succeeded + 1}
		if body.KeepFinished {
			preview.Notes[0] = "Stage align keeps 3 finished tasks."
		}
		if a.lostFiles > 0 {
			preview.Notes, preview.LostFiles = nil, a.lostFiles
		}
		reply = preview
	case strings.HasSuffix(r.URL.Path, "/retry"):
		var body []byte
		if r.Body != nil {
			body, _ = io.ReadAll(r.Body)
		}
		a.retries = append(a.retries, r.URL.RawQuery+string(body))
		reply = struct{}{}
	case r.URL.Path == "/v1/jobs":
		reply = apitype.JobList{Items: []apitype.JobView{{ID: "j1", Shards: apitype.Counts{Failed: 1}}}}
	default:
		return a.fakeAPI.RoundTrip(r)
	}
	answer := func(w http.ResponseWriter, _ *http.Request) { _ = json.NewEncoder(w).Encode(reply) }
	return transport.HandlerConn{Handler: http.HandlerFunc(answer)}.RoundTrip(r)
}

var retryButtons = []string{"/jobs/j1/retry", "/dead/retry?of=j1/trim/2", "/jobs/retry?expect=2&state=failed"}

// answerTo returns the form that a button of a question sends.
func answerTo(t *testing.T, question, answer string) url.Values {
	t.Helper()
	field := regexp.MustCompile(`name="seen" value="(\w+)"><button name="answer" value="` + answer + `"`).FindStringSubmatch(question)
	if field == nil {
		t.Fatalf("the question has no form for %s: %s", answer, question)
	}
	return url.Values{"seen": {field[1]}, "answer": {answer}}
}

func TestEachRetryButtonAsksBeforeItRepeatsFinishedWork(t *testing.T) {
	for _, button := range retryButtons {
		for _, answer := range []string{"repeat", "keep"} {
			api := &repeatingAPI{fakeAPI: &fakeAPI{role: "operator"}, keepable: 3}
			page := post(site(api), button, nil).Body.String()
			for _, want := range []string{"repeats 3 finished", "keeps 3 finished", `value="` + answer + `"`} {
				if !strings.Contains(page, want) {
					t.Errorf("%s: the question lacks %q", button, want)
				}
			}
			if len(api.retries) > 0 {
				t.Fatalf("%s has retried before the answer: %q", button, api.retries)
			}
			w := post(site(api), button, answerTo(t, page, answer))
			if w.Code != http.StatusSeeOther || len(api.retries) != 1 || strings.Contains(api.retries[0], "keep_finished") != (answer == "keep") {
				t.Errorf("%s with the answer %s: status %d after the retries %q", button, answer, w.Code, api.retries)
			}
		}
	}
}

func TestEachRetryButtonAsksBeforeItReplacesFiles(t *testing.T) {
	for _, button := range retryButtons {
		api := &repeatingAPI{fakeAPI: &fakeAPI{role: "operator"}, lostFiles: 2}
		mustContain(t, post(site(api), button, nil).Body.String(), "2 files")
		if len(api.retries) > 0 {
			t.Errorf("%s has retried before the answer: %q", button, api.retries)
		}
	}
}

func TestEachRetryButtonAsksAgainAfterANewerSuccess(t *testing.T) {
	for _, button := range retryButtons {
		api := &repeatingAPI{fakeAPI: &fakeAPI{role: "operator"}, keepable: 3}
		first := post(site(api), button, nil).Body.String()
		api.succeeded = 76
		second := post(site(api), button, answerTo(t, first, "keep")).Body.String()
		mustContain(t, second, "since you were asked")
		if len(api.retries) > 0 {
			t.Fatalf("%s has accepted the answer to another question: %q", button, api.retries)
		}
		post(site(api), button, answerTo(t, second, "repeat"))
		if len(api.retries) != 1 || !regexp.MustCompile(`seen(=|":)77`).MatchString(api.retries[0]) {
			t.Errorf("%s has sent these retries after the second answer: %q; want one that has seen 77", button, api.retries)
		}
	}
}

func TestRetryOffersToKeepShardsOnlyIfItCan(t *testing.T) {
	page := post(site(&repeatingAPI{fakeAPI: &fakeAPI{role: "operator"}}), "/jobs/j1/retry", nil).Body.String()
	if !strings.Contains(page, `value="repeat"`) || strings.Contains(page, `value="keep"`) {
		t.Errorf("the question has the wrong buttons: %s", page)
	}
}
