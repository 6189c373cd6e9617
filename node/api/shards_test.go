package api

import (
	"net/url"
	"slices"
	"testing"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

func TestTasksAreFoundByTheirItem(t *testing.T) {
	c := newCluster(t)
	c.submit(`name: ocr
stages:
  - {name: scan, shards: {items: [x/a.png, a.png, x/b.png, y/b.png, x/ab.png]}, run: scan}
  - {name: pack, shards: {items: [p, q, r, z/c.png, x/b.png], size: 2}, run: pack}
`)
	for query, want := range map[string][]string{
		"item=a.png":              {"scan/1"},
		"item=x/a.png":            {"scan/0"},
		"item=b.png":              {"scan/2", "scan/3", "pack/2"},
		"item=b.png&stage=pack":   {"pack/2"},
		"item=b.png&shards=3":     {"scan/3"},
		"item=c.png":              {"pack/1"},
		"item=png":                nil,
		"item=a.png&state=failed": nil,
	} {
		var got []string
		for after := ""; ; {
			var page apitype.List[apitype.ShardView]
			c.get("/v1/jobs/ocr/shards?limit=1&" + query + "&after=" + url.QueryEscape(after)).ok(&page)
			got = append(got, task.Map(page.Items, func(v apitype.ShardView) string { return v.Ref() })...)
			after = page.Next
			if after == "" {
				break
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s finds %q, want %q", query, got, want)
		}
	}
}
