package jobfile

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf8"

	"lanjobs/task/text/plaintext"
)

// FuzzLoad checks that Load never panics, that an accepted job is valid and survives a JSON round trip, and that errors point at
// positions that exist in the file.
func FuzzLoad(f *testing.F) {
	files, err := filepath.Glob("testdata/*/*.txt")
	if err != nil {
		f.Fatal(err)
	}
	for _, file := range files {
		data, err := os.ReadFile(file)
		if err != nil {
			f.Fatal(err)
		}
		input, _, _ := strings.Cut(string(data), "-- want --\n")
		f.Add([]byte(input))
	}
	f.Add([]byte("\uFEFFname: x\r\nrun: |\r\n  a\r\n"))
	f.Add([]byte("name: x\nrun: \"\\uFEFF\\x85\\u2028\\0\"\n"))
	f.Fuzz(func(t *testing.T, data []byte) {
		job, diags := LoadJob("job.yaml", data, beside)
		allNotes(job) // the guesses must not panic either
		spec := job.Spec
		if (spec == nil) == (len(diags) == 0) {
			t.Fatalf("spec %v, errors %v", spec, diags)
		}
		if spec != nil {
			accepted(t, spec)
			return
		}
		text, _ := plaintext.Decode(data)
		lines := splitLines(strings.ToValidUTF8(text, "\uFFFD"))
		for _, d := range diags {
			if d.Line < 0 || d.Line > len(lines)+1 || d.Line > 0 && d.Column < 1 || d.Message == "" || d.Width < 0 {
				t.Errorf("an error nowhere: %+v", d)
			}
			if d.Excerpt != "" && utf8.RuneCountInString(d.Excerpt) > longestExcerpt {
				t.Errorf("a long excerpt: %+v", d)
			}
		}
		if out := Render("job.yaml", diags); !utf8.ValidString(out) || strings.ContainsAny(out, "\x00\x1b\r") {
			t.Errorf("not fit to be shown: %q", out)
		}
	})
}
