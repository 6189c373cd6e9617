package jobfile

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"go.yaml.in/yaml/v4"
)

// keyTrial has two values of a key that must give different specs, and the other keys that they need. All three are YAML.
type keyTrial struct{ one, other, beside string }

// trialsByKind serves the keys that have neither words nor values in trialsByKey. Other kinds get the numbers 2 and 3.
var trialsByKind = map[kind]keyTrial{
	kindText: {one: "a", other: "b"}, kindTexts: {one: "[a]", other: "[b]"}, kindPairs: {one: "{a: x}", other: "{a: z}"},
	kindFiles: {one: "[a]", other: "[b]"}, kindBool: {one: "true", other: "false"}, kindLength: {one: "61s", other: "62s"},
	kindPercent: {one: "2%", other: "3%"}, kindShare: {one: "2%", other: "3%"}, kindSize: {one: "20Mi", other: "30Mi"},
}

var trialsByKey = map[string]keyTrial{
	"checkpoint_every":            {beside: "checkpoint_files: [a]"},
	"env_files":                   {one: "[/a]", other: "[/b]"},
	"exit_codes":                  {one: "{1: ok}", other: "{2: ok}"},
	"image_args":                  {"[--shm-size=2g]", "[--read-only]", "image: a"},
	"key_window":                  {beside: "idempotency_key: a"},
	"missing_workdir":             {beside: "workdir: /a"},
	"name":                        {one: "c", other: "d"},
	"stdin":                       {beside: "shards: {items: [a]}"},
	"undoes":                      {beside: "when: always"},
	"parallelism":                 {beside: "shards: 5"},
	"params.p.choices":            {"[a, b]", "[a, c]", "params: {p: {default: a}}"},
	"params.p.help":               {beside: "params: {p: {default: a}}"},
	"params.p.max":                {"5", "6", "params: {p: {type: integer, default: 4}}"},
	"params.p.min":                {"1", "2", "params: {p: {type: integer, default: 4}}"},
	"params.p.type":               {beside: "params: {p: {default: ''}}"},
	"placement.paths":             {one: "[/a]", other: "[/b]"},
	"placement.prefer_same_files": {beside: "workdir: DIR"},
	"placement.same_files":        {beside: "workdir: DIR"},
	"schedule.at":                 {one: "2099-01-01T10:00", other: "2099-01-01T11:00"},
	"schedule.cron":               {one: "'@daily'", other: "'@hourly'"},
	"schedule.jitter":             {beside: daily},
	"schedule.missed":             {beside: daily},
	"schedule.missed_max":         {beside: "schedule: {cron: '@daily', missed: all}"},
	"schedule.missed_within":      {beside: daily},
	"schedule.overlap":            {beside: daily},
	"schedule.paused":             {beside: daily},
	"schedule.timezone":           {"UTC", "Europe/Berlin", daily},
	"setup_files":                 {beside: "setup: x"},
	"shards.colsep":               {"':'", "','", "shards: {csv: a, header: false}"},
	"shards.columns":              {beside: "shards: {from: a.parts}"},
	"shards.csv":                  {beside: "shards: {header: true}"},
	"shards.header":               {beside: "shards: {csv: a}"},
	"shards.range":                {"0-9", "0-8", "shards: {size: 5}"},
	"shards.size":                 {beside: "shards: {range: 0-9}"},
	"shards.weights":              {"[1, 2]", "[2, 1]", "shards: {count: 2}"},
	"workdir":                     {one: "/a", other: "/b"},
}

const daily = "schedule: {cron: '@daily'}"

// A key that is in the schema, but that nothing copies into the spec, would be accepted and ignored.
func TestEveryKeyChangesTheSpec(t *testing.T) {
	dir := t.TempDir()
	if err := os.CopyFS(dir, fstest.MapFS{"a": {Data: []byte("x,y\n1,2\n")}, "b": {Data: []byte("x,y\n3,4\n")}}); err != nil {
		t.Fatal(err)
	}
	for name, place := range map[string]where{"job": inTop, "stage": inStage} {
		for path, k := range keysWithValues(keysIn(place), "") {
			needsEarlierStage := slices.Contains([]string{"files.from", "shards.from", "shards.columns"}, path)
			if place == inTop && needsEarlierStage {
				continue
			}
			t.Run(name+"/"+path, func(t *testing.T) {
				beside := strings.ReplaceAll(trialsByKey[path].beside, "DIR", dir)
				given := map[string]string{}
				for _, value := range valuesToTry(path, k) {
					spec, diags := Load("job.yaml", jobWithKey(t, place, path, value, beside), Options{Dir: dir, FS: os.DirFS})
					if spec == nil {
						t.Fatalf("give the key valid values in trialsByKey:\n%s", Render("job.yaml", diags))
					}
					declared := ParamDefs([]byte(spec.Source)) // a spec keeps the declarations of parameters only in its source
					spec.Source = ""
					meaning, err := json.Marshal([]any{spec, declared})
					if err != nil {
						t.Fatal(err)
					}
					if other, same := given[string(meaning)]; same {
						t.Errorf("%s and %s give the same spec: copy the key's value in build.go", other, value)
					}
					given[string(meaning)] = value
				}
			})
		}
	}
}

// keysWithValues returns the keys that hold more than other keys, by their paths. A parameter is called p.
func keysWithValues(keys []key, prefix string) map[string]key {
	all := map[string]key{}
	for _, k := range keys {
		path := prefix + k.name
		if k.kind == kindParams {
			path += ".p"
		}
		if k.instead == "" && !slices.Contains([]kind{kindMap, kindParams, kindStages}, k.kind) {
			all[path] = k
		}
		maps.Copy(all, keysWithValues(k.sub, path+"."))
	}
	return all
}

func valuesToTry(path string, k key) []string {
	if k.kind == kindWord {
		return k.words
	}
	own, usual := trialsByKey[path], trialsByKind[k.kind]
	return append([]string{cmp.Or(own.one, usual.one, "2"), cmp.Or(own.other, usual.other, "3")}, k.words...)
}

// jobWithKey returns a job file that has a key at its top level, or in a stage that follows the stages a and b.
func jobWithKey(t *testing.T, place where, path, value, beside string) []byte {
	t.Helper()
	work := map[string]any{"name": "work", "run": "x"}
	var parsed any
	if err := errors.Join(yaml.Unmarshal([]byte(cmp.Or(beside, "{}")), &work), yaml.Unmarshal([]byte(value), &parsed)); err != nil {
		t.Fatal(err)
	}
	if path == "command" {
		delete(work, "run")
	}
	inner, names := work, strings.Split(path, ".")
	for _, name := range names[:len(names)-1] {
		if inner[name] == nil {
			inner[name] = map[string]any{}
		}
		inner = inner[name].(map[string]any)
	}
	inner[names[len(names)-1]] = parsed
	text, err := json.Marshal(work)
	if err != nil {
		t.Fatal(err)
	}
	if place == inStage {
		return fmt.Appendf(nil, "name: job\nstages: [{name: a, run: x, results: [r]}, {name: b, run: x, results: [s]}, %s]", text)
	}
	return text
}
