package revise_test

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"unicode/utf16"

	"lanjobs/task"
	"lanjobs/task/spec/jobfile"
	"lanjobs/task/spec/origin"
	"lanjobs/task/spec/revise"
	"lanjobs/task/system/systemtest/tier"
)

// spellings has ways to write each part of a job file. Every "# note" gets a number, and must stay. So must the quotes of 'kept' and "kept".
var spellings = [][]string{
	{"name: nightly", "name: 'nightly' # note"},
	{"schedule: {cron: \"0 3 * * *\"}", "schedule: {every: 5m, paused: true} # note", "schedule: # note\n  # note\n  cron: 0 3 * * * # note\n  # note",
		"schedule:\n  paused: true\n  every: 1h\n\n  # note"},
	{"params:\n  region:\n  token:\n    # note", "params: {region: , token: }", "params: {region: , token: {default: ''}} # note",
		"params:\n  # note\n  region: {default: us, help: 'kept'} # note\n  token:\n    default: \"kept\""},
	{"run: date", "run: 'kept'", "command: [echo, \"kept\", '007', 'yes']", "run: |\n  echo 'kept' \n\n  \techo 😀\n  # in the script", "run: >-\n  echo\n  'kept'",
		"stages:\n- name: a\n  run: 'kept'\n  env:\n    # note\n  files:\n# note\n- {name: b, run: date, needs: , env: }",
		"x-both: &both\n  run: 'kept'\n  env:\n    # note\nstages:\n  - <<: *both\n    name: a\n  - {<<: *both, name: b}"},
	{"", "env:", "env:\n  # note", "env: # note\n# note", "env: {}", "env: {A: , B: ~, C: null, D: '', E: \"null\"}",
		"env:\n  A:\n  # note\n  B: NO\n  C: 1.10\n  \"timeout\": 'kept'\n  MODE: \"1\"\n  # note", "env:\n  AUTH: ${LANJOBS_PARAM_TOKEN}\n  DATA_DIR: /${LANJOBS_PARAM_TOKEN}"},
	{"", "files:", "files:\n  # note\n  # note", "files: []"},
	{"", "labels:\n  # note", "labels: {team: \"kept\"}"},
	{"", "retry:\n  # note", "retry: {attempts: 2}", "placement:\n  require:\n    # note"},
	{"", "description:", "description: \"kept\"", "timeout: 2h   # note"},
}

var jsonFiles = []string{
	`{"schedule":{"every":"5m"},"name":"nightly","params":{"region":{},"token":{}},"command":["echo","","null","~","1e3","a: b","\ud83d\ude00"," x\n"]}`,
	"{\n\t\"name\": \"nightly\", \"schedule\": {\"cron\": \"* * * * *\"}, \"run\": \"a\\/b\",\n\t\"params\": {\"region\": {}, \"token\": {}}, \"env\": {\"timeout\": 1, \"N\": null}\n}",
	"{name: nightly, # note\n schedule: {every: 5m}, run: 'kept', env: , params: {region: , token: }}",
}

func pick[T any](r *rand.Rand, of ...T) T { return of[r.IntN(len(of))] }

// randomFile returns the text of a scheduled job file.
func randomFile(r *rand.Rand) string {
	text := pick(r, jsonFiles...)
	if r.IntN(8) > 0 {
		parts := task.Map(spellings, func(ways []string) string {
			return pick(r, "", "", "\n", "# note\n", "\n# note\n\n") + pick(r, ways...)
		})
		r.Shuffle(len(parts), func(i, j int) { parts[i], parts[j] = parts[j], parts[i] })
		text = pick(r, "", "", "---\n", "# note\n---\n", "%YAML 1.2\n---\n") + strings.Join(parts, "\n") + pick(r, "\n", "\n", "", "\n\n\n", "\n# note\n", "\n...\n")
	}
	for n := 1; strings.Contains(text, "# note"); n++ {
		text = strings.Replace(text, "# note", fmt.Sprintf("# N%d.", n), 1)
	}
	return text
}

// saved returns a text as some editor stores it.
func saved(r *rand.Rand, text string) []byte {
	windows := strings.ReplaceAll(text, "\n", "\r\n")
	wide := []byte{0xFF, 0xFE}
	for _, unit := range utf16.Encode([]rune(windows)) {
		wide = append(wide, byte(unit), byte(unit>>8))
	}
	return pick(r, []byte(text), []byte(text), []byte(windows), []byte("\uFEFF"+windows), wide)
}

func submitted(t *testing.T, data []byte, set, values map[string]string) *task.Spec {
	t.Helper()
	folder := func(string) fs.FS { return fstest.MapFS{} }
	spec, diags := jobfile.Load("job.yaml", data, jobfile.Options{Dir: "/work", FS: folder, Set: set, Values: values})
	if len(diags) > 0 {
		t.Fatalf("%v in:\n%s", diags, data)
	}
	return spec
}

// meaning returns what a spec does, without how it was written.
func meaning(spec *task.Spec) string {
	bare := *spec
	bare.Source = ""
	bare.Params = task.Map(spec.Params, func(p task.Param) task.Param { return task.Param{Name: p.Name, Value: p.Value} })
	bare.Stages = slices.Clone(spec.Stages)
	for i, st := range bare.Stages {
		bare.Stages[i].Env = slices.SortedFunc(slices.Values(st.Env), func(a, b task.KV) int { return strings.Compare(a.Name, b.Name) })
	}
	text, _ := json.Marshal(bare)
	return string(text)
}

var mustStay = regexp.MustCompile(`# N\d+\.|'kept'|"kept"`)

func TestPrintedScheduleMeansTheSame(t *testing.T) {
	tier.Medium(t)
	for seed := range uint64(100) {
		r := rand.New(rand.NewPCG(seed, 0))
		text := randomFile(r)
		set := pick(r, nil, nil, map[string]string{"timeout": "1h"}, map[string]string{"env.TZ": "UTC", "retry.attempts": "5", "labels.a": "b"})
		token := map[string]string{"token": "hush"}
		values := map[string]string{"token": "hush", "region": pick(r, "eu", "007", "null", "a: #b", "'")}
		stored := submitted(t, saved(r, text), set, values)
		present := origin.WithPause(origin.WithValues(stored), r.IntN(2) == 0)
		printed := jobfile.Readable(present.Source)
		fail := func(format string, args ...any) {
			t.Fatalf("seed %d: %s\nwritten:\n%s\nprinted:\n%s", seed, fmt.Sprintf(format, args...), text, printed)
		}

		if strings.Contains(printed, "hush") {
			fail("the file has the token")
		}
		for _, part := range mustStay.FindAllString(text, -1) {
			isComment := strings.HasPrefix(part, "#")
			count := strings.Count(printed, part)
			if count == 0 || isComment && count > 1 && !strings.Contains(text, "&both") {
				fail("the file has %s %d times", part, count)
			}
		}
		again := submitted(t, []byte(printed), nil, token)
		if meaning(again) != meaning(present) {
			fail("the file makes\n%s, want\n%s", meaning(again), meaning(present))
		}
		edited, err := revise.Apply(present, revise.Change{Text: jobfile.WithoutRecord(printed)})
		if err != nil {
			fail("the editor's text is refused: %v", err)
		}
		if meaning(edited) != meaning(present) {
			fail("the editor's text makes\n%s, want\n%s", meaning(edited), meaning(present))
		}
	}
}

func TestEditOfASecretDefaultReplacesTheGivenValue(t *testing.T) {
	const text = "name: a\nschedule: {every: 5m}\nparams: {token: {default: changeme}}\nrun: date\n"
	stored := submitted(t, []byte(text), nil, map[string]string{"token": "old"})
	for written, want := range map[string]string{"changeme": "old", "''": "old", "new": "new"} {
		edited, err := revise.Apply(stored, revise.Change{Text: strings.Replace(text, "changeme", written, 1)})
		if err != nil || edited.Params[0].Value != want {
			t.Errorf("with the default %s: %+v, %v", written, edited, err)
		}
	}
}
