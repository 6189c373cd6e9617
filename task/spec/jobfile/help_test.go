package jobfile

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"go.yaml.in/yaml/v4"
)

// The JSON Schema for editors accepts the files that the parser accepts, and rejects a misspelled key.
func TestJSONSchemaAgreesWithTheParser(t *testing.T) {
	doc, err := jsonschema.UnmarshalJSON(bytes.NewReader(JSONSchema()))
	if err != nil {
		t.Fatal(err)
	}
	c := jsonschema.NewCompiler()
	const url = "mem:///job.schema.json" // a relative name is not found again if the path of the checkout has a space
	if err := c.AddResource(url, doc); err != nil {
		t.Fatal(err)
	}
	schema, err := c.Compile(url)
	if err != nil {
		t.Fatal(err)
	}
	check := func(text string) error {
		t.Helper()
		var v any
		if err := yaml.Unmarshal([]byte(text), &v); err != nil {
			t.Fatal(err)
		}
		return schema.Validate(v)
	}
	files := append(caseFiles(t, "testdata/accepted/*.txt"), caseFiles(t, "../../../testdata/jobs/*.yaml")...)
	if err := check("name: x\nrun: a\nparams: {n: , t: {type: duration, default: 1m}}\nshards: ${LANJOBS_PARAM_N}\ntimeout: ${LANJOBS_PARAM_T}"); err != nil {
		t.Error(err)
	}
	for _, f := range append(files, caseFiles(t, "../recipe/files/*.yaml")...) {
		if slices.Contains([]string{"merge-own-key-wins.txt", "free-keys.txt", "json.txt", "quoted-number.txt", "text-as-written.txt"}, filepath.Base(f)) {
			continue // this test's YAML decoder converts values that the job file parser keeps as written
		}
		text, err := os.ReadFile(f)
		if err != nil {
			t.Fatal(err)
		}
		job, _, _ := strings.Cut(string(text), "-- want --\n")
		if err := check(job); err != nil {
			t.Errorf("%s: %v", f, err)
		}
	}
	for _, bad := range []string{"name: x\nrun: a\natempts: 3", "run: a", "name: x\nrun: a\nretry: {atempts: 3}", "name: x\nstages: [{name: a, run: b, schedule: {every: 5m}}]",
		"name: x\nrun: a\ntimeout: 5 minutes", "name: x\nrun: a\nparallelism: many", "name: x\nrun: a\nschedule: {overlap: forbid}",
		"name: x\nrun: a\nparams: {Month: }", "name: x\nrun: a\nparams: {n: {type: int}}"} {
		if check(bad) == nil {
			t.Errorf("an editor would not mark\n%s", bad)
		}
	}
}

func caseFiles(t *testing.T, pattern string) []string {
	t.Helper()
	files, err := filepath.Glob(pattern)
	if err != nil || len(files) == 0 {
		t.Fatal(pattern, err)
	}
	return files
}

func TestHelpNamesTheEscapeForVariables(t *testing.T) {
	if !strings.Contains(SchemaHelp(), "$${NAME}") {
		t.Error("the help about job files does not say how to write a text with ${ in it")
	}
}
