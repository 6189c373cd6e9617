package api

import (
	"strings"
	"testing"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

func TestRetryPreviewCountsTheFilesOfFailedTasks(t *testing.T) {
	c := newCluster(t)
	job := c.submit("name: work\nretry: {attempts: 1}\nrun: x\n")
	fence := c.grant("n3", job, 0, 0)[0]
	c.confirm("n3", fence)
	c.do(0, &fsm.PutResults{Ref: task.ShardRef{Job: job}, Fence: fence, Files: []task.File{{Name: "half", Size: 1, Sum: task.Sum(strings.Repeat("1", 64))}}, Written: true})
	c.exit("n3", job, 0, 0, fence, task.Outcome{End: task.EndExited, ExitCode: 1})
	var preview apitype.RetryPreview
	if c.ask("POST", "/v1/jobs/work/retry/preview", "{}").ok(&preview); preview.LostFiles != 1 {
		t.Errorf("got %+v, want one lost file", preview)
	}
}

func TestOnlyOperatorsLearnOfWrittenFiles(t *testing.T) {
	c := newCluster(t)
	c.letIn()
	job := c.submit("name: work\nretry: {attempts: 1}\nrun: x\n")
	fence := c.grant("n3", job, 0, 0)[0]
	c.confirm("n3", fence)
	secret := task.File{Name: ".netrc", Size: 1, Sum: task.Sum(strings.Repeat("1", 64))}
	notKept := []task.Warning{{Kind: task.WrittenNotKept, Name: "old/.netrc cannot be saved"}}
	c.do(0, &fsm.PutResults{Ref: task.ShardRef{Job: job}, Fence: fence, Files: []task.File{secret}, Written: true})
	c.do(0, &fsm.Report{Node: "n3", Ended: []task.Report{{Job: job, Fence: fence, Outcome: task.Outcome{End: task.EndExited, ExitCode: 1}, Warnings: notKept}}})
	get := func(role, path string) *answer { return c.asClient(role, role, "GET", "/v1/jobs"+path, "") }

	var j apitype.JobView
	get("operator", "/work").ok(&j)
	if want := (apitype.WrittenView{Files: 1, Bytes: 1, NotKept: notKept[0].Name}); j.Written == nil || *j.Written != want || len(j.Warnings) > 0 {
		t.Errorf("got %+v and the warnings %q, want only %+v", j.Written, j.Warnings, want)
	}
	var list apitype.List[apitype.ResultView]
	get("operator", "/work/results?written=1").ok(&list)
	if len(list.Items) != 1 || list.Items[0].Name != secret.Name {
		t.Errorf("an operator gets %+v, want the file", list.Items)
	}

	for _, path := range []string{"/work/results?written=1", "/work/results/main/0/.netrc?written=1"} {
		if body := get("viewer", path).body; !strings.Contains(body, "role operator") {
			t.Errorf("a viewer gets %s for %s, want a refusal", body, path)
		}
	}
	for _, path := range []string{"", "/work", "/work/shards", "/work/results", "/work/results?failed=1", "/work/results?previous=1", "/work/results.tar?partial=1"} {
		if body := get("viewer", path).body; strings.Contains(body, ".netrc") {
			t.Errorf("a viewer gets %s for %s", body, path)
		}
	}
	get("viewer", "/work/results/main/0/.netrc?failed=1").problem(404, "not_found", "no result")
}
