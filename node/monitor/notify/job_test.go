package notify

import (
	"encoding/json"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/spec/validate"
)

func TestKeyOfTheJobFitsWithTheLongestNames(t *testing.T) {
	var spec task.Spec
	api := func(r *http.Request) (*http.Response, error) {
		if err := json.NewDecoder(r.Body).Decode(&spec); err != nil {
			return nil, err
		}
		return answer(200, "{}")(r)
	}
	n := backupFailed
	n.ID = strings.Repeat("c", task.MaxNameLength) + "-job-" + url.PathEscape(strings.Repeat("备", 21)) + "-7"
	err := sender(api, nil).Notify(t.Context(), task.Channel{URL: "job:name: tell\nrun: ./tell.sh\n"}, n)
	if key := spec.IdempotencyKey; err != nil || key == "" || len(key) > validate.MaxKey {
		t.Errorf("the key is %q: %v", key, err)
	}
}

func TestStoredJobOfAChannelMayHaveFormerKeys(t *testing.T) {
	var spec task.Spec
	api := func(r *http.Request) (*http.Response, error) {
		if err := json.NewDecoder(r.Body).Decode(&spec); err != nil {
			return nil, err
		}
		return answer(200, "{}")(r)
	}
	channel := task.Channel{URL: "job:name: tell\nretry: {permanent_on: [3]}\nrun: ./tell.sh\n"}
	if err := sender(api, nil).Notify(t.Context(), channel, backupFailed); err != nil {
		t.Fatal(err)
	}
	if got := spec.Stages[0].Retry.ExitCodes.Meaning(3); got != task.ExitFail {
		t.Errorf("exit code 3 means %s, want %s", got, task.ExitFail)
	}
}
