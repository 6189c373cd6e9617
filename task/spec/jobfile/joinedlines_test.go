package jobfile

import (
	"strings"
	"testing"
)

func TestLinesThatYAMLJoinsAreRefused(t *testing.T) {
	expectRefusals(t, map[string][]string{
		"run: cd out\n  rm -r tmp":                          {"3:3 ", "run: |", "run: >"},
		"run:\n  cd out\n  rm -r tmp # old":                 {"4:3 "},
		"shell: sh\nrun: a\n  -b\n  c":                      {"5:3 "},
		"run: a \\\n  -b":                                   {"3:3 "},
		"x-s: &s\n  a\n  b\nrun: *s":                        {"4:3 "},
		"stages: [{name: a, env: {A: größe}, run: a\n  b}]": {"3:3 "},
		"run: a\nsetup:\n  make\n  make install":            {"5:3 ", "setup: |"},

		"run: ffmpeg -i a\n  -c:v x b\n  --stats":   nil,
		"run: a &&\n  b |\n  c\n  || d\n  2> log":   nil,
		"run: for x in a b; do\n  echo $x;\n  done": nil,
		"run: a\n\n  b":          nil,
		"run:\n  a b # one line": nil,
		"run: >\n  a\n  b":       nil,
		"run: |\n  a\n  b":       nil,
		"run: 'a\n  b'":          nil,
		"stages: [{run: a b, name: a,\n  needs: []}]": nil,
	})
}

func TestJoinedLinesOfALaterJobHaveTheirLineInTheFile(t *testing.T) {
	_, diags := LoadAll("job.yaml", []byte("name: x\nrun: a\n---\nname: y\nrun: cd out\n  rm -r tmp"), Options{})
	if len(diags) != 1 || diags[0].Line != 6 {
		t.Errorf("got %+v, want an error in line 6", diags)
	}
}

// The stored text of a job has the values of --set, and is loaded again for an update.
func TestLongScriptFromAFlagIsStoredInOneLine(t *testing.T) {
	spec, diags := Load("job.yaml", []byte("name: x\nrun: a\n"), Options{Set: map[string]string{"run": "echo" + strings.Repeat(" word", 60)}})
	if len(diags) > 0 {
		t.Fatal(diags)
	}
	if _, diags := Load("job.yaml", []byte(spec.Source), Options{}); len(diags) > 0 {
		t.Errorf("%s: %+v", spec.Source, diags)
	}
}
