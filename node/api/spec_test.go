package api

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/spec/jobfile"
	"lanjobs/transport"
)

func TestASpecCanBeComparedAndShownWithoutItsItems(t *testing.T) {
	c := newCluster(t)
	id := c.submit("name: list\nshards: {items: [apple, pear]}\nrun: echo\n")
	path := "/v1/jobs/" + string(id) + "/spec?format="
	if body := c.get(path + "json&no_items=1").body; strings.Contains(body, `"pear"`) || !strings.Contains(body, `"run":"echo"`) {
		t.Error(body)
	}
	spec := c.state.Jobs.Get(id).Spec.Spec
	other := spec.WithoutItems()
	other.Stages[0].Items = []string{"apple", "plum"}
	body := c.get(path + "sum").body
	for want, s := range map[bool]*task.Spec{true: spec.WithReader(), false: other} {
		if strings.Contains(body, string(s.WorkSum())) != want {
			t.Errorf("%s: want equal: %v", body, want)
		}
	}
}

func TestALongListIsCopiedOnlyIfItIsNotCanonical(t *testing.T) {
	spec, _ := jobfile.Load("job.yaml", []byte("name: list\nshards: {items: [a&b, last]}\nrun: echo\n"), jobfile.Options{})
	st := &spec.Stages[0]
	for st.Shards < 1000 {
		st.Items, st.Shards = append(st.Items, strings.Repeat("x", 300)), st.Shards+1
	}
	canonical, _ := json.Marshal(spec)
	for last, want := range map[string]string{`"last"`: "shared", ` "last"`: "copied", `"l\u0061st"`: "copied", `"\ud800"`: "refused", "\"\xff\"": "refused", "null": "refused"} {
		body, got := []byte(strings.Replace(string(canonical), `"last"`, last, 1)), "refused"
		if sent, _, err := decodeSpec(body); err == nil {
			s, err := newSubmission(sent, body, time.Time{})
			if err != nil || string(s.data) != string(canonical) {
				t.Fatalf("%s: the stored JSON is not canonical: %v", last, err)
			}
			got = map[bool]string{true: "shared", false: "copied"}[&s.data[0] == &body[0]]
		}
		if got != want {
			t.Errorf("a list with %s is %s, want %s", last, got, want)
		}
	}
}

// Programs that were written for the label must find it, although the ledger stores a field.
func TestAReaderIsShownAsALabel(t *testing.T) {
	c := newCluster(t)
	spec, _ := jobfile.Load("job.yaml", []byte("name: dump\nidempotency_key: once\nrun: echo\n"), jobfile.Options{})
	post := func() *answer {
		body, _ := spec.CanonicalJSON()
		return c.ask("POST", "/v1/jobs", string(body), "Content-Type", transport.ContentTypeSpec)
	}
	spec.Reader = task.ReaderLive
	first := post()
	for _, path := range []string{"/v1/jobs/dump", "/v1/jobs/dump/spec?format=json", "/v1/jobs?label=lanjobs/output=whole"} {
		if body := c.get(path).body; !strings.Contains(body, `{"name":"lanjobs/output","value":"whole"}`) {
			t.Errorf("%s: %s; the submit: %s", path, body, first.body)
		}
	}
	spec.Reader = ""
	if again := post(); !strings.Contains(again.body, `"existed":true`) {
		t.Errorf("the same file without a reader: %s", again.body)
	}
}
