package jobfile

import (
	"strings"
	"testing"
)

func TestTheErrorForAFileOfAnEarlierStageNamesThatStage(t *testing.T) {
	const (
		keeps   = "stages:\n- {name: a, run: ./make, results: [out/data.csv]}\n"
		drops   = "stages:\n- {name: a, run: sort -o out/data.csv}\n"
		between = "- {name: m, run: ./other, results: [log]}\n"
	)
	for _, c := range []struct {
		job, wrong, says string
		right            string // what the advice puts in the place of wrong; "" if the earlier stage must change too
	}{
		{keeps, "files: [out/data.csv]", "write {from: a} in its place", "files: [{from: a}]"},
		{keeps, "files: [out]", "write {from: a} in its place", ""},
		{keeps, "files: ['out/*.csv']", "write {from: a} in its place", ""},
		{keeps, "files: [a]", "write {from: a} in its place", ""},
		{keeps, "files: [a/out/data.csv]", "write {from: a} in its place", ""},
		{keeps + between, "files: [out/data.csv, {from: m}]", "write {from: a} in its place", "files: [{from: a}, {from: m}]"},
		{keeps, "files: [other.csv]", "if the stage a makes it, add it to the results of a, and write {from: a} in its place", ""},
		{drops + between, "files: [out/data.csv]", "add it to the results of a, and write {from: a} in its place", ""},
		{keeps + between, "shards: {files: ['out/*']}", "write shards: {from: a}", "shards: {from: a}"},
		{drops, "shards: {files: ['out/*']}", "add it to the results of a, and write shards: {from: a}", ""},
		{keeps, "shards: {lines: out/data.csv}", "write shards: {from: a.NAME}", "shards: {from: a.NAME}"},
		{drops, "shards: {csv: out/data.csv}", "write shards: {from: a.NAME, columns: [x, y]}", "shards: {from: a.NAME, columns: [x, y]}"},
		{drops, "files: {from: a}", "results: [FILE]", ""},
		{"files: [out/data.csv]\n" + keeps, "timeout: 1h", "write files: {from: a} in each stage that reads it", ""},
	} {
		text := c.job + "- {name: b, run: ./use, " + c.wrong + "}"
		if spec, got := said(text, withFiles("make")); spec != nil || !strings.Contains(got, c.says) {
			t.Errorf("%s\ngot %q, want an error with %q", text, got, c.says)
		}
		fixed := strings.Replace(text, c.wrong, c.right, 1)
		if spec, got := said(fixed, withFiles("make")); c.right != "" && spec == nil {
			t.Errorf("%s\nfollows the advice, but gets %q", fixed, got)
		}
	}
}

func TestAFileThatNoEarlierStageCanPassOnGetsNoAdviceAboutStages(t *testing.T) {
	for _, text := range []string{
		"run: ./use\nfiles: [data.csv]\nresults: [data.csv]",
		"stages:\n- {name: a, run: ./use, files: [data.csv]}\n- {name: b, run: ./make, results: [data.csv]}",
		"stages:\n- {name: a, run: ./make, workdir: /srv}\n- {name: b, run: ./use, files: [data.csv]}",
		"files: [data.csv]\nstages:\n- {name: a, run: ./use data.csv, results: [log]}\n- {name: b, run: ./use}",
	} {
		if _, got := said(text, withFiles("make")); !strings.Contains(got, "matches no file") || strings.Contains(got, "from") {
			t.Errorf("%s\ngot %q, want only that the file is missing", text, got)
		}
	}
}
