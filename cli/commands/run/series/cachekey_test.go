package series

import (
	"strings"
	"testing"

	"lanjobs/cli/files/syncer"
	"lanjobs/task"
)

func TestOnlyTheNameOfAFolderIsLeftOutOfTheWork(t *testing.T) {
	unnamed := func(in, out, script string) string {
		script = strings.NewReplacer("IN", in, "OUT", out).Replace(script)
		s := &Series{Outline: &task.Spec{Params: []task.Param{{Name: "from", Type: task.ParamFolder, Value: in}},
			Stages: []task.StageSpec{{Run: script, Results: []string{out + "/*.txt"}}}}}
		s.Patterns = []string{in + "/**"}
		digest, err := CacheKeyOf(t.Context(), nil, s.withoutFolderNames())
		if err != nil {
			t.Fatal(err)
		}
		return digest
	}
	for script, same := range map[string]bool{
		`mkdir -p OUT; ocr "$LANJOBS_ITEM" >"./OUT/${LANJOBS_ITEM#IN/}.txt"`: true,
		`ocr --to=OUT/a.txt`:              true,
		`ocr -l OUT >OUT/a.txt`:           false,
		`ocr /models/OUT/best >OUT/a.txt`: false,
	} {
		if got := unnamed("scans", "deu", script) == unnamed("disk 2/in", "disk 2/in/fra", script); got != same {
			t.Errorf("%s is the same work in other folders: %t", script, got)
		}
	}
}

// Manifests store both digests. If one of them changed, an upgrade would make all results of all users again.
func TestDigestsOfALineNeverChange(t *testing.T) {
	spec := &task.Spec{Name: "sh", Params: []task.Param{{Name: "q", Value: "1"}}, Files: []task.File{{Name: "f", Data: []byte("x")}},
		Stages: []task.StageSpec{{Command: []string{"sh", "-c", "./f > out/${LANJOBS_ITEM_STEM}.txt"}, Results: []string{"out/*"}, Env: []task.KV{{Name: "A", Value: "b"}}}}}
	spec.Files = append(spec.Files, task.File{Name: "node_modules/.bin/tool"}) // version 0.7.0 has not sent it
	spec.Incidental = map[string]bool{"node_modules/.bin/tool": true}
	work, err := CacheKeyOf(t.Context(), nil, spec)
	if got := work + " " + syncer.Digest((&Series{Outline: spec}).ManifestKey()); got != "b1babe7d13c4daa0 c940b27660e45a51" || err != nil {
		t.Errorf("got %q, %v", got, err)
	}
}
