package jobfile

import (
	"strings"
	"testing"

	"lanjobs/task/spec/adopt/adopttest"
	"lanjobs/task/text/paste"
)

func TestSizeOfAList(t *testing.T) {
	const loop = "\nrun: while f=$(lanjobs task next); do echo $f; done"
	for text, want := range map[string]string{
		"shards: {items: [a, b, c], size: 2}\nparallelism: 3\nsuccess: {at_least: 3}" + loop: "",
		"shards: {items: [a, b, c], size: 2}\ncommand: [echo, '${LANJOBS_ITEMS}']":           "",
		"shards: {items: [a, b, c], size: 2}\nresults: ['${LANJOBS_ITEM}.txt']" + loop:       "",
		"shards: {items: [a], size: 0}" + loop:                                               "size must be 1 to 1000000",
		"shards: {count: 3, size: 2}" + loop:                                                 "needs a list or a range",
		"shards: {items: [a, b], size: 2, weights: [1]}" + loop:                              "one task per item; remove size",
		"shards: {items: [a, b], size: 2}\nshard_key: '${LANJOBS_ITEM}'" + loop:              "one task per item; remove size",
		"shards: {items: [a, b], size: 2}\nresults: [out.txt]" + loop:                        "out-${LANJOBS_ITEM_STEM}.txt",
		"shards: {items: [a, b], size: 2}\nrun: echo $LANJOBS_ITEM":                          "use {+} or lanjobs task next",
		"shards: {items: [a, b], size: 2}\ncommand: [echo, '${LANJOBS_ITEM_STEM}']":          "use {+} or lanjobs task next",
		"shards: {items: [a, b], size: 2}\nrun: echo ${LANJOBS_ITEMS}":                       "only ${LANJOBS_ITEMS} in command",
		"shards: {items: [a, b]}\ncommand: [echo, '${LANJOBS_ITEMS}']":                       "add size to shards",
		"shards: {lines: typo.txt, size: 2}\ncommand: [echo, '${LANJOBS_ITEMS}']":            "typo.txt",
		"shards: {items: [a], size: 0}\ncommand: [echo, '${LANJOBS_ITEMS}']":                 "size must be 1 to 1000000",
	} {
		job, diags := LoadJob("job.yaml", []byte("name: a\n"+text), Options{})
		if want == "" && (len(diags) > 0 || job.Spec.Stages[0].Shards != 2) || want != "" && (len(diags) != 1 || diags[0].Line == 0 || !strings.Contains(paste.Plain(diags[0].Message+diags[0].Suggestion), want)) {
			t.Errorf("%s\nwant %q, got %s", text, want, Render("job.yaml", diags))
		}
	}
}

func TestRangeThatAsksForItsNumbersNeedsNewMachines(t *testing.T) {
	job, _ := LoadJob("job.yaml", []byte("name: a\nshards: {range: 1-9, size: 3}\nrun: while n=$(lanjobs task next); do echo $n; done"), Options{})
	if need := adopttest.Old(job.Spec).Newest(); need.Key != "lanjobs task next" {
		t.Errorf("%+v", need)
	}
}
