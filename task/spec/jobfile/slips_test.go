package jobfile

import (
	"fmt"
	"strings"
	"testing"
)

func TestSlipsAreNamedAtTheirPlace(t *testing.T) {
	for text, want := range map[string]string{
		"name:\u00a0a\nrun: echo\n":                   "1:6 here is an invisible character, U+00A0",
		"name: a\nrun:\u202fecho\n":                   "2:5 here is an invisible character, U+202F",
		hello + "env:\n\u00a0\u00a0A: 1\n":            "4:1 here is an invisible character, U+00A0",
		hello + "env:\n  \u00a0A: 1\n":                "4:3 here is an invisible character, U+00A0",
		hello + "files:\n-\u00a0a.sh\n":               "4:2 here is an invisible character, U+00A0",
		"\u200b" + hello:                              "1:1 here is an invisible character, U+200B",
		hello + "env: {A: 1,\u00a0B: 2}\n":            `3:12 env "\u00a0B" has an invisible character`,
		"name: a\nrun: |\n  a\n  \u00a0b\nshel: sh\n": `5:1 unknown key "shel"`,

		"{\n  // nightly\n  \"name\": \"a\",\n  \"run\": \"echo\"\n}\n":   "2:3 JSON has no comments",
		`{"name": "a", "run": "echo \"//\"", "env": {/* x */ "A": "b",}}`: "1:45 JSON has no comments",

		hello + "env: {RATE: 1,5}\n":            `3:15 the comma ends the value of RATE, so "5" is a name without a value: if it belongs to the value, write RATE: "1,5"`,
		hello + "env: { RATE: 1,5 }\n":          "3:16 the comma ends",
		hello + "env: {ON: a.lan, b.lan, B: 1}": `write ON: "a.lan, b.lan"`,
		"```yaml\n" + hello + "```\n":           "1:1 this line marks a block of code in Markdown",
		hello + "broadcast: tRUE\n":             "write true",
	} {
		_, diags := Load("job.yaml", []byte(text), beside)
		if len(diags) != 1 || !strings.Contains(fmt.Sprintf("%d:%d %s: %s", diags[0].Line, diags[0].Column, diags[0].Message, diags[0].Suggestion), want) {
			t.Errorf("%q: %+v, want %s", text, diags, want)
		}
	}
}

func TestTextThatYAMLCutsGetsANote(t *testing.T) {
	for text, want := range map[string]string{
		"run: echo issue #5 done":                      `"#5 done" is a comment, not a part of run (line 2)`,
		`run: echo "issue # 5"`:                        "not a part of run",
		"command:\n- echo\n- issue #5\n- x":            "not a part of command (line 4)",
		"run: a\nshards:\n  items:\n  - track #1":      "not a part of shards.items (line 5)",
		"stages:\n- run: echo #1\n  name: a":           "not a part of run (line 3)",
		"run: a\nenv: {HOSTS: nas,pc}":                 `write HOSTS: "nas,pc"`,
		"run: |\n  a\n  cp\u00a0a b":                   "no-break space",
		"run: echo a # why":                            "",
		"run: echo it's # so":                          "",
		"run: 'echo a' #why":                           "",
		"run: echo a#b\n#why":                          "",
		"command: [echo, a] #why":                      "",
		"run: a\nenv: {A: 1, B: , C: '', 5: x}":        "",
		"run: a\nenv: {A, B}\nworkdir: //nas/share #x": "",
	} {
		job, diags := LoadJob("job.yaml", []byte("name: x\n"+text+"\n"), beside)
		if notes := strings.Join(allNotes(job), "\n"); diags != nil || !strings.Contains(notes, want) || (notes == "") != (want == "") {
			t.Errorf("%q: notes %q, errors %v; want %q", text, notes, diags, want)
		}
	}
}

func TestBooleansOfYAML12(t *testing.T) {
	for word, want := range map[string]bool{"true": true, "True": true, "TRUE": true, "false": false, "False": false, "FALSE": false} {
		if spec, diags := Load("job.yaml", []byte(hello+"broadcast: "+word), beside); spec == nil || spec.Stages[0].Broadcast != want {
			t.Errorf("%s: %+v %v", word, spec, diags)
		}
	}
}

func TestSchemaKeyOfEditorsIsIgnored(t *testing.T) {
	if spec, diags := Load("job.json", []byte(`{"$schema": "https://nas/job.schema.json", "name": "a", "run": "echo"}`), beside); spec == nil {
		t.Error(Render("job.json", diags))
	}
}
