package folderitem

import (
	"strings"
	"testing"

	"lanjobs/task"
)

func TestResultsInsideAnItem(t *testing.T) {
	const refused = "refused"
	for pattern, want := range map[string]string{
		"arch/${LANJOBS_ITEM_NAME}.tgz": "",
		"${LANJOBS_ITEM}.tgz":           "",
		"out/**":                        "",
		"*":                             "",
		"${LANJOBS_ITEM}/out/a.zip":     "out/a.zip",
		"${LANJOBS_ITEM}/build/":        "build",
		"./all/*/a.{x,y}":               "a.{x,y} a.x a.y",
		"${LANJOBS_ITEM}":               refused,
		"all/":                          refused,
		"${LANJOBS_ITEM}/*.jpg":         refused,
		"**/*.pdf":                      refused,
	} {
		inside, err := ResultsIn(&task.StageSpec{Results: []string{pattern}}, "all/p [1]")
		got := strings.Join(inside, " ")
		if err != nil && strings.Contains(err.Error(), "--here") {
			got = refused
		}
		if got != want {
			t.Errorf("%s: got %q and the error %v, want %q", pattern, got, err, want)
		}
	}
}
