package typed

import (
	"math/rand/v2"
	"slices"
	"testing"

	"lanjobs/task/spec/jobfile"
)

func TestAnyWordSurvivesTheJobFile(t *testing.T) {
	pieces := []string{"a", " ", "  ", "\n", "\r", "\t", "'", `"`, `\`, "#", ":", ",", "-", "---", "[", "{", "}", "~", "null", "no", "1.10", "0x1", "1e3", "*", "&", "!", "%", "@",
		"|", ">", "é", "\u00a0", "\u0085", "\u2028", "\ufeff", "😀", "\x1b", "\x7f", ".", "=", "<<", "2026-01-01"}
	r := rand.New(rand.NewPCG(1, 2))
	for range 500 {
		f := &jobFile{Name: "x", Command: []string{"x"}, Retry: retry{1}}
		for range 4 {
			word := ""
			for range r.IntN(4) * r.IntN(12) {
				word += pieces[r.IntN(len(pieces))]
			}
			f.Command = append(f.Command, word, pieces[r.IntN(len(pieces))])
		}
		text, err := f.yaml()
		if err != nil {
			t.Fatalf("%q: %v", f.Command, err)
		}
		spec, diags := jobfile.Load("run", text, jobfile.Options{})
		if len(diags) > 0 || !slices.Equal(spec.Stages[0].Command, f.Command) {
			t.Fatalf("%q became\n%s%v", f.Command, text, diags)
		}
	}
}
