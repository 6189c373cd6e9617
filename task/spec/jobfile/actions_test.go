package jobfile

import (
	"strings"
	"testing"
)

// Each advice is copied into a job file, which must then be valid.
func TestAdviceForKeysOfGitHubActionsCanBeCopied(t *testing.T) {
	o := withFiles("frames/a/1.png", "frames/b/1.png")
	for written, advised := range map[string]string{
		"runs-on: nas":                                                       "placement: {require: [node=nas]}",
		"runs-on: [self-hosted, linux, nas]":                                 "placement: {require: [node=nas]}",
		"runs-on: windows-pc":                                                "placement: {require: [node=windows-pc]}",
		"runs-on: ubuntu-24.04":                                              "placement: {require: [os=linux]}",
		"runs-on: macos-latest":                                              "placement: {require: [os=darwin]}",
		"timeout-minutes: 10":                                                "timeout: 10m",
		"strategy: {matrix: {n: [1, b]}}":                                    `shards: {items: ["1", b]}`,
		"on: {schedule: [{cron: '5 4 * * *'}]}":                              `schedule: {cron: "5 4 * * *"}`,
		"steps: [{uses: actions/checkout@v4}]":                               "files: [.]",
		"shards: {files: ['frames/*']}":                                      "shards: {items: [frames/a, frames/b]}\nfiles: [\"{}\"]",
		"shards: {files: ['frames/*/']}":                                     "shards: {items: [frames/a, frames/b]}\nfiles: [\"{}\"]",
		"steps: [{uses: actions/upload-artifact@v4, with: {path: '*.tgz'}}]": `results: ["*.tgz"]`,
	} {
		_, text := said("run: a\n"+written, o)
		for key := range strings.SplitSeq(advised, "\n") {
			if !strings.Contains(text, key) {
				t.Errorf("%s lacks %s:\n%s", written, key, text)
			}
		}
		if spec, text := said("run: a\n"+advised, o); spec == nil {
			t.Error(text)
		}
	}
	if _, text := said("run: a\nruns-on: self-hosted", o); !strings.Contains(text, "remove it") {
		t.Error(text)
	}
}
