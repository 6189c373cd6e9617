//go:build unix

package compat

import (
	"maps"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"lanjobs/cli/tests/harness"
	"lanjobs/cli/tests/repo"
	"lanjobs/task"
)

// namesOf returns all names that programs and other nodes can rely on, sorted: commands with their flags and variables, the variables of
// tasks, job-file keys with their defaults and words, routes with their parameters and fields. source is the version's checkout.
func namesOf(d *harness.Desk, source string) []string {
	names := commandNames(d.Must("man"))
	for _, file := range slices.Concat(sourceFiles(source, "task/runner/preflight/*.go"), sourceFiles(source, "task/item.go"),
		sourceFiles(source, "task/runner/setup/*.go"), sourceFiles(source, "task/itemvars.go")) { // their names in earlier releases
		for _, variable := range regexp.MustCompile(`"(LANJOBS_[A-Z_]*[A-Z])"`).FindAllStringSubmatch(repo.ReadText(d.T, file), -1) {
			names = append(names, "task "+variable[1])
		}
	}
	composesNames := len(sourceFiles(source, "task/item.go"))+len(sourceFiles(source, "task/parts.go")) > 0
	if composesNames { // the names of an item's parts are no literals in these versions
		for _, variable := range new(task.StageSpec).ItemVars("item", "/") {
			names = append(names, "task "+variable.Name)
		}
	}
	keys := decodeJSON(d.T, d.Must("help", "job.schema.json")).(map[string]any)
	names = append(names, schemaNames(keys, keys, "key ", nil)...)

	api := decodeJSON(d.T, repo.ReadText(d.T, source, "node/api/openapi.json")).(map[string]any)
	for path, methods := range api["paths"].(map[string]any) {
		path = strings.Replace(path, "/{name}", "/{name...}", 1) // as names.txt has it
		for method, op := range methods.(map[string]any) {
			names = append(names, routeNames(api, op.(map[string]any), "route "+strings.ToUpper(method)+" "+path+" ")...)
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(names)))
}

// sourceFiles returns the files of a checkout that match a pattern, without tests.
func sourceFiles(source, pattern string) []string {
	files, _ := filepath.Glob(filepath.Join(source, pattern))
	return slices.DeleteFunc(files, func(name string) bool { return strings.HasSuffix(name, "_test.go") })
}

// commandNames reads the commands, flags and variables from the manual page.
func commandNames(page string) (names []string) {
	flag := regexp.MustCompile(`^  (--[a-z0-9-]+)(?:, (-\w))?(?:.* (LANJOBS_\w+)$)?`) // earlier releases end the line with the variable
	variable := regexp.MustCompile(`^  .* \[(LANJOBS_\w+)\]$`)
	command := ""
	for line := range strings.SplitSeq(strings.ReplaceAll(page, `\-`, "-"), "\n") {
		if heading, is := strings.CutPrefix(line, ".SH "); is {
			command = heading
		}
		if !strings.HasPrefix(command, "lanjobs ") {
			continue
		}
		names = append(names, command)
		if found := variable.FindStringSubmatch(line); found != nil {
			names = append(names, command+" "+found[1])
		}
		for i, name := range flag.FindStringSubmatch(line) {
			if i > 0 && name != "" {
				names = append(names, command+" "+name)
			}
		}
	}
	return names
}

func routeNames(api, op map[string]any, route string) []string {
	names := []string{route + "for " + op["x-role"].(string)}
	for _, p := range op["parameters"].([]any) {
		names = append(names, route+"?"+p.(map[string]any)["name"].(string))
	}
	for word, body := range map[string]any{"takes ": op["requestBody"], "returns ": op["responses"].(map[string]any)["2XX"]} {
		body, _ := body.(map[string]any)
		content, _ := body["content"].(map[string]any)
		for _, form := range content {
			names = append(names, schemaNames(api, form.(map[string]any)["schema"], route+word, nil)...)
		}
	}
	return names
}

var defaultInHelp = regexp.MustCompile(`\(default (.*)\)$`)

// schemaNames returns the paths of all fields in a JSON schema, with their allowed words and defaults. inside has the references that lead here.
func schemaNames(root map[string]any, v any, path string, inside []string) (names []string) {
	schema, _ := v.(map[string]any)
	if ref, _ := schema["$ref"].(string); ref != "" && !slices.Contains(inside, ref) {
		var target any = root
		for part := range strings.SplitSeq(strings.TrimPrefix(ref, "#/"), "/") {
			target = target.(map[string]any)[part]
		}
		return schemaNames(root, target, path, append(slices.Clip(inside), ref))
	}
	if schema == nil || schema["deprecated"] == true {
		return nil
	}
	if doc, _ := schema["description"].(string); defaultInHelp.MatchString(doc) {
		names = append(names, path+" = "+defaultInHelp.FindStringSubmatch(doc)[1])
	}
	words, _ := schema["enum"].([]any)
	for _, word := range words {
		if word, is := word.(string); is {
			names = append(names, path+": "+word)
		}
	}
	anyOf, _ := schema["anyOf"].([]any)
	allOf, _ := schema["allOf"].([]any)
	for _, part := range slices.Concat(anyOf, allOf, []any{schema["items"], schema["additionalProperties"]}) {
		names = append(names, schemaNames(root, part, path, inside)...)
	}
	fields, _ := schema["properties"].(map[string]any)
	for name, field := range fields {
		if !strings.HasSuffix(path, " ") {
			name = "." + name
		}
		if field.(map[string]any)["deprecated"] != true {
			names = append(append(names, path+name), schemaNames(root, field, path+name, inside)...)
		}
	}
	return names
}

func capturedLines(t *testing.T, commit, file string) []string {
	return strings.Split(strings.TrimSpace(repo.ReadText(t, harness.CompatDir, commit, file)), "\n")
}

func TestNamesOfTheNewestReleaseStay(t *testing.T) {
	harness.EachCommit(t, []string{harness.Newest(t)}, func(t *testing.T, commit string) {
		names := namesOf(harness.NewDesk(t, "lanjobs"), repo.Root)
		for _, name := range capturedLines(t, commit, "names.txt") {
			if _, found := slices.BinarySearch(names, name); !found {
				t.Errorf("gone or changed: %s", name)
			}
		}
	})
}

// A machine of an earlier version would run a job as if a key that it does not know were absent.
func TestEveryKeyHasALevel(t *testing.T) {
	released := capturedLines(t, harness.Newest(t), "names.txt")
	keys := map[string]bool{}
	for _, name := range namesOf(harness.NewDesk(t, "lanjobs"), repo.Root) {
		if key, is := strings.CutPrefix(name, "key "); is && !strings.Contains(key, " = ") && !slices.Contains(released, name) {
			keys[strings.TrimPrefix(key, "stages.")] = true
		}
	}
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		covers := func(f task.Feature) bool {
			return key == f.Key || strings.HasPrefix(key, f.Key+".") || strings.HasPrefix(key, f.Key+": ")
		}
		if !slices.ContainsFunc(task.NewFeatures, covers) {
			t.Errorf("the job-file key %s has no level: add a row to task.NewFeatures", key)
		}
	}
}

func TestEverySpecFieldHasALevel(t *testing.T) {
	const route = "route POST /v1/jobs takes "
	released, spec := capturedLines(t, harness.Newest(t), "names.txt"), &task.Spec{}
	var visit func(v reflect.Value, path string)
	visit = func(v reflect.Value, path string) {
		for _, f := range reflect.VisibleFields(v.Type()) {
			tag, field := f.Tag.Get("json"), v.FieldByIndex(f.Index)
			name, _, _ := strings.Cut(tag, ",")
			switch inner := grow(field); {
			case name == "-":
			case slices.Contains(released, route+path+name):
				if inner.Kind() == reflect.Struct {
					visit(inner, path+name+".")
				}
			case !strings.Contains(tag, ",omit"):
				t.Errorf("the spec field %s needs omitempty or omitzero: earlier versions refuse every job that has it", path+name)
			default:
				if setAll(inner); spec.Newest().Level == task.FirstLevel {
					t.Errorf("the spec field %s has no level: add a row to task.NewFeatures whose Used sees it", path+name)
				}
			}
			field.SetZero()
		}
	}
	visit(reflect.ValueOf(spec).Elem(), "")
}

// grow gives a pointer or list one element, and returns that element. It returns any other value as it is.
func grow(v reflect.Value) reflect.Value {
	switch v.Kind() {
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		return grow(v.Elem())
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		return grow(v.Index(0))
	}
	return v
}

// setAll sets a value and everything in it to something other than zero.
func setAll(v reflect.Value) {
	switch {
	case v.Kind() == reflect.Struct:
		for _, field := range v.Fields() {
			setAll(grow(field))
		}
	case v.Kind() == reflect.String:
		v.SetString("x")
	case v.Kind() == reflect.Bool:
		v.SetBool(true)
	default:
		v.Set(reflect.ValueOf(1).Convert(v.Type()))
	}
}
