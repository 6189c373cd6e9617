package jobs

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/exit"
	"lanjobs/cli/reach"
	"lanjobs/task"
)

// replaced describes a schedule that a submitted job file replaces.
type replaced struct {
	name    string
	by      string
	changes []string   // keys of the job file, sorted
	other   bool       // the file runs something else
	pending task.JobID // a run that has not begun, and is replaced too
}

// String says what is replaced and what changes.
func (r *replaced) String() string {
	text := "the schedule " + r.name
	if r.by != "" {
		text += " of " + r.by
	}
	text += "; it changes " + strings.Join(r.changes, ", ")
	if r.pending != "" {
		text += fmt.Sprintf(". Its run %s has not begun and is replaced by one of the new file", r.pending)
	}
	return text
}

// mayReplace says which schedules will be replaced. At a terminal it asks first if the new file runs something else: two files may have the
// same name by accident.
func mayReplace(ctx context.Context, c *command.Call, cl *reach.Client, specs []*task.Spec) error {
	for _, spec := range specs {
		r, err := findReplaced(ctx, cl, spec)
		if err != nil {
			return err
		}
		if r == nil {
			continue
		}
		c.Screen.Say("lanjobs: this replaces %s.", r)
		if !r.other || !c.Input.TTY {
			continue
		}
		if err := c.Confirm(ctx, fmt.Sprintf("It runs something else than before (see it: lanjobs schedule show %s --file). Replace it?", r.name)); err != nil {
			return err
		}
	}
	return nil
}

// findReplaced compares a job file with the schedule of the same name. It returns nil if there is none or nothing changes.
func findReplaced(ctx context.Context, cl *reach.Client, spec *task.Spec) (*replaced, error) {
	if spec.Schedule == nil {
		return nil, nil
	}
	old, view := &task.Spec{}, &task.ScheduleView{}
	err := cl.Get(ctx, schedules.PathOf(spec.Name, "spec"), url.Values{"format": {"json"}}, old)
	if err == nil {
		err = cl.Get(ctx, schedules.PathOf(spec.Name), nil, view)
	}
	if exit.Code(err) == exit.NotFound {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	r := &replaced{name: spec.Name, by: view.By, changes: changedKeys(old, spec), other: workOf(old) != workOf(spec)}
	if len(r.changes) == 0 {
		return nil, nil
	}
	if len(view.Runs) > 0 && view.Runs[0].State == task.JobPending && spec.Schedule.Overlap != task.OverlapAllow {
		r.pending = view.Runs[0].ID
	}
	return r, nil
}

// workOf returns what a job file runs, without its settings.
func workOf(spec *task.Spec) string {
	var b strings.Builder
	for _, st := range spec.Stages {
		fmt.Fprintf(&b, "%q %q %q\n", st.Name, st.Run, st.Command)
	}
	return b.String()
}

// changedKeys returns the keys in which two job files differ, such as run, schedule.cron or fetch.env.TOKEN.
func changedKeys(old, now *task.Spec) []string {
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

// keysOf returns all values of a spec by their path.
func keysOf(spec *task.Spec) map[string]string {
	plain := *spec
	plain.Source, plain.Home = "", task.Home{}
	text, err := json.Marshal(plain)
	var tree map[string]any
	if err != nil || json.Unmarshal(text, &tree) != nil {
		return nil
	}
	out := map[string]string{}
	flatten(tree, "", out)
	return out
}

// pathSign separates the parts of a path. Names in a job file cannot contain it.
const pathSign = "\n"

// flatten stores each value under its path. Elements of a list go by their name, if they have one.
func flatten(v any, path string, out map[string]string) {
	switch v := v.(type) {
	case map[string]any:
		for key, value := range v {
			if key != "name" || path == "" {
				flatten(value, strings.TrimPrefix(path+pathSign+key, pathSign), out)
			}
		}
	case []any:
		for i, value := range v {
			name := strconv.Itoa(i)
			if m, ok := value.(map[string]any); ok && m["name"] != nil {
				name = fmt.Sprint(m["name"])
			}
			flatten(value, path+pathSign+name, out)
		}
	default:
		out[path] = fmt.Sprint(v)
	}
}

// specKeys are fields of a spec that have another name in job files.
var specKeys = map[string]string{
	"require": "placement.require", "prefer": "placement.prefer", "paths": "placement.paths", "programs": "placement.programs",
	"items": "shards", "shards_from": "shards", "range": "shards", "weights": "shards", "needs": "stages", "files_from": "files",
}

// fileKey returns the key of a job file for a path in its spec: stages, main, env, TOKEN, value becomes env.TOKEN.
func fileKey(path string) string {
	stage, words := "", strings.Split(path, pathSign)
	if words[0] == "stages" && len(words) > 2 {
		if stage = words[1] + "."; words[1] == task.DefaultStage {
			stage = ""
		}
		words = words[2:]
	}
	if name, ok := specKeys[words[0]]; ok {
		return stage + name
	}
	switch words[0] {
	case "env", "labels", "files", "schedule", "resources", "retry":
		return stage + strings.Join(words[:min(2, len(words))], ".")
	case "lease":
		if words[len(words)-1] == "stop_grace" {
			return stage + "stop_grace"
		}
	}
	return stage + words[0]
}
