package api

import (
	"slices"
	"testing"

	"lanjobs/task/format/apitype"
)

func TestChangesListARetriedJobWithANewVersionForEachSuccess(t *testing.T) {
	c := newCluster(t)
	changes := func() []apitype.JobChange {
		var list apitype.List[apitype.JobChange]
		c.get("/v1/changes").ok(&list)
		return list.Items
	}
	job := c.submit("name: score\nshards: 2\nrun: echo\n")
	c.run("n3", job, 0, 0, 1)
	c.ask("POST", apitype.MarkFetched.At(job).Path, "").ok(nil)
	if got := changes(); len(got) > 0 {
		t.Fatalf("a job that was only fetched gives the changes %+v, want none", got)
	}
	var versions []string
	wantNewVersion := func(after string) {
		t.Helper()
		got := changes()
		if len(got) != 1 || got[0].Job != job || slices.Contains(versions, got[0].Version) {
			t.Fatalf("after %s, the changes are %+v, want %s with a version other than %q", after, got, job, versions)
		}
		versions = append(versions, got[0].Version)
	}
	for range 2 {
		c.ask("POST", "/v1/jobs/score/retry", `{"all":true,"shards":[{"first":1,"last":1}]}`).ok(nil)
		wantNewVersion("a retry")
		c.run("n3", job, 0, 1)
		wantNewVersion("its success")
	}
}
