package loader

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"lanjobs/task"
)

// ChangedKeys returns the keys in which two job files differ, such as run, schedule.cron or fetch.env.TOKEN.
func ChangedKeys(old, now *task.Spec) []string {
	was, is := keysOf(old), keysOf(now)
	changed := map[string]bool{}
	for _, pair := range [][2]map[string]string{{was, is}, {is, was}} {
		for key, value := range pair[0] {
			if other, there := pair[1][key]; !there || other != value {
				changed[fileKey(key)] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(changed))
}

// keysOf flattens a job spec into a map from field paths to values.
func keysOf(spec *task.Spec) map[string]string {
	plain := *spec.WithoutDates() // a file that was only touched has not changed
	plain.Source, plain.Home = "", task.Home{}
	if plain.KeepsResults { // the job file has no retain
		plain.Retain = 0
		plain.KeepsResults = false
	}
	plain.Stages = task.Map(plain.Stages, func(st task.StageSpec) task.StageSpec {
		st.Headings = nil      // an earlier version has not stored them
		st.WorkdirMounts = nil // no key sets them
		st.WorkdirIsCallers = false
		st.KeepsWritten = false // it follows from other fields
		st.LiteralFiles = nil   // so does this
		return st
	})
	text, err := json.Marshal(plain)
	var tree map[string]any
	if err != nil || json.Unmarshal(text, &tree) != nil {
		return nil
	}
	out := map[string]string{}
	flatten(tree, "", out)
	return out
}

// pathSeparator separates the parts of a field path. Names in a job file cannot contain it.
const pathSeparator = "\n"

// flatten adds each leaf of a JSON value to out, keyed by its path. List elements are identified by name, or by index if they have no name.
func flatten(v any, path string, out map[string]string) {
	switch v := v.(type) {
	case map[string]any:
		for key, value := range v {
			if key != "name" || path == "" {
				flatten(value, strings.TrimPrefix(path+pathSeparator+key, pathSeparator), out)
			}
		}
	case []any:
		for i, value := range v {
			name := strconv.Itoa(i)
			if m, ok := value.(map[string]any); ok && m["name"] != nil {
				name = fmt.Sprint(m["name"])
			}
			flatten(value, path+pathSeparator+name, out)
		}
	default:
		out[path] = fmt.Sprint(v)
	}
}

// specKeys maps fields of task.Spec to job file keys, where the names differ.
var specKeys = map[string]string{
	"require": "placement.require", "prefer": "placement.prefer", "paths": "placement.paths", "programs": "placement.programs",
	"items": "shards", "shards_from": "shards", "range": "shards", "weights": "shards", "weight_column": "shards", "needs": "stages", "files_from": "files", "more_files_from": "files",
}

// fileKey converts a field path in a spec to a job file key. For example, stages/main/env/TOKEN/value becomes env.TOKEN.
func fileKey(path string) string {
	stage, words := "", strings.Split(path, pathSeparator)
	if words[0] == "stages" && len(words) > 2 {
		stage = words[1] + "."
		if words[1] == task.DefaultStage {
			stage = ""
		}
		words = words[2:]
	}
	if words[0] == "strict" || words[0] == "guards_files" { // no key sets them, and all stages have them
		return "the set of defaults"
	}
	if name, ok := specKeys[words[0]]; ok {
		return stage + name
	}
	switch words[0] {
	case "env", "labels", "params", "files", "schedule", "resources", "retry":
		return stage + strings.Join(words[:min(2, len(words))], ".")
	case "lease":
		if words[len(words)-1] == "stop_grace" {
			return stage + "stop_grace"
		}
	}
	return stage + words[0]
}
