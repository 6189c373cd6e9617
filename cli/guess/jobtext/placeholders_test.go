package jobtext

import (
	"strings"
	"testing"

	"lanjobs/task/spec/jobfile"
)

func TestAPlaceholderInAJobFileGetsANote(t *testing.T) {
	for work, want := range map[string]string{
		`command: [gzip, "{}"]`:                           "${LANJOBS_ITEM}",
		`command: [dd, "if={}"]`:                          "${LANJOBS_ITEM}",
		`command: [cp, "${LANJOBS_ITEM}", "out/{/.}.x"]`:  "${LANJOBS_ITEM_STEM}",
		`command: [sh, -c, 'wc "{}"']`:                    "${LANJOBS_ITEM}",
		`run: cat {.}.txt | xargs -I{} echo {}`:           "${LANJOBS_ITEM_ROOT}",
		`run: cat {file}`:                                 "${LANJOBS_ITEM_FILE}",
		`run: cat {file/.}`:                               "${LANJOBS_ITEM_FILE__STEM}",
		`run: find . -exec rm {} +`:                       "",
		`command: [xargs, -I, "{}", echo, "{}"]`:          "",
		`run: echo '{}' > "$LANJOBS_ITEM_FILE"`:           "",
		`run: echo '{}' > a.json`:                         "",
		`command: [curl, -d, '{}', "http://a/"]`:          "",
		`command: [post, '{"a": {}, "b":{}, "c": [{}]}']`: "",
		`command: [python3, -c, 'x = {}']`:                "",
		`run: echo ${#} ${file} {other} {a,b}`:            "",
	} {
		_, text := said("shards: {csv: t.csv, header: true}\n"+work, withFiles("t.csv"))
		if _, note, found := strings.Cut(text, "In a job file write "); found != (want != "") || !strings.HasPrefix(note, want) {
			t.Errorf("%s: want %q, got %s", work, want, text)
		}
	}
	if _, text := said(`command: [echo, "{}"]`, jobfile.Options{}); text != "" {
		t.Errorf("a job without a list: %s", text)
	}
}
