package jobfile

import (
	"strings"
	"testing"
)

func TestRequiredResultWithAnAbsolutePathIsRefused(t *testing.T) {
	const work = "run: enc \"$LANJOBS_ITEM\"\nshards: {items: [a.wav, /in/b.wav]}\n"
	for results, refused := range map[string]string{
		"results: ['${LANJOBS_ITEM}']":                                 "/in/b.wav",
		"results: ['x-${LANJOBS_SHARD}', '${LANJOBS_ITEM_ROOT}.flac']": "/in/b.flac",
		"results: ['${LANJOBS_ITEM_DIR}/*.flac']":                      "/in/*.flac",
		"results: ['${LANJOBS_ITEM_STEM}.flac']":                       "",
		"results: ['out/${LANJOBS_ITEM}']":                             "",
		"optional_results: ['${LANJOBS_ITEM_ROOT}.flac']":              "",
		"reports: ['${LANJOBS_ITEM_ROOT}.log']":                        "",
	} {
		spec, got := said(work+results, withFiles("in/b.wav"))
		if (spec == nil) != (refused != "") || !strings.Contains(got, refused) {
			t.Errorf("%s\nwant %q, got %s", results, refused, got)
		}
	}
}

func TestAnAbsoluteResultIsRefusedOnlyIfItEndangersAnOriginal(t *testing.T) {
	for name, c := range map[string]struct {
		items, result, run string
		isRefused          bool
	}{
		"the paths of a site":     {"/, /in, /docs/start", "${LANJOBS_ITEM}.html", "fetch", false},
		"a file among them":       {"/docs/start, /in/b.wav", "${LANJOBS_ITEM}.gz", "pack", true},
		"the result is a file":    {"/in/b", "${LANJOBS_ITEM}.wav", "trim", true},
		"a folder among them":     {"/in/gone, /in/old/", "${LANJOBS_ITEM}/*.wav", "trim", true},
		"written below the task":  {"/in/b.wav", "${LANJOBS_ITEM}.gz", `gzip <"$LANJOBS_ITEM" >"./${LANJOBS_ITEM}.gz"`, false},
		"only a copy of its name": {"/in/b.wav", "${LANJOBS_ITEM}", `trim "./$LANJOBS_ITEM_NAME" . "$LANJOBS_ITEM"`, true},
	} {
		text := "shards: {items: [" + c.items + "]}\nresults: ['" + c.result + "']\nrun: " + c.run
		spec, got := said(text, withFiles("in/b.wav", "in/old/c.wav"))
		if (spec == nil) != c.isRefused || c.isRefused && !strings.Contains(got, "an absolute path") {
			t.Errorf("%s: %s", name, got)
		}
		if spec, got := said(text, Options{}); spec == nil {
			t.Errorf("%s, without a disk: %s", name, got)
		}
	}
}
