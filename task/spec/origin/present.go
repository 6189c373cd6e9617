package origin

import (
	"regexp"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/spec/jobfile"
	"lanjobs/task/spec/runline"
	"lanjobs/task/text/lazy"
)

// A schedule changes after its job file was written. This file writes these changes into a copy of its spec, for people to read or edit.

// WithPause returns a schedule whose job file and line say whether it is paused now.
func WithPause(stored *task.Spec, paused bool) *task.Spec {
	if stored.Schedule == nil || stored.Schedule.Paused == paused {
		return stored
	}
	now, times := *stored, *stored.Schedule
	times.Paused = paused
	now.Schedule = &times
	now.Source = jobfile.WithPause(stored.Source, paused)
	now.Line = runline.WithPause(stored.Line, paused)
	return &now
}

// WithValues returns a schedule whose job file has the values that were given beside it. Values that may be secrets, and parameters that
// cannot be defaults, stay out: Variables and Param.Given still record them.
func WithValues(stored *task.Spec) *task.Spec {
	o, now := Of(stored), *stored
	values := jobfile.Values{Notify: stored.Notify}
	written := jobfile.WrittenEnv(o.File())
	for _, kv := range o.Variables() {
		if o.mayShow(kv, jobfile.WrittenValues(written, kv.Name)) {
			values.Env = append(values.Env, kv)
		}
	}
	now.Params = slices.Clone(stored.Params)
	for i, p := range now.Params {
		mayBeDefault := !p.Type.Sent() && !strings.Contains(p.Value, "${") && !IsSecretParam(p)
		if p.Given && mayBeDefault {
			values.Defaults = append(values.Defaults, task.KV{Name: p.Name, Value: p.Value})
			now.Params[i].Given = false
		}
	}
	now.Source = jobfile.WithValues(lackComment().ReplaceAllString(o.File(), ""), values)
	return &now
}

// The comments that begin a printed job file if it needs more than itself. The second has a command on the next line.
const (
	LacksValues = "# This file lacks values that may be secret. Submit it with: "
	LacksLine   = "# This file lacks its line, which has a secret. In a new cluster, type:\n# "
)

// lackComment matches these comments. In a file that was submitted again, they describe an earlier state.
var lackComment = lazy.Regexp(`(?m)^(` + regexp.QuoteMeta(LacksValues) + `|` + regexp.QuoteMeta(LacksLine) + `).*\n`)

// plainSetting matches the values that make no password: a small number with its unit, a switch, or a path.
var plainSetting = lazy.Regexp(`^(\d{1,5}(\.\d{1,2})?[a-zA-Z%]{0,3}|true|false|yes|no|on|off|~?(/[\w .-]+)+/?)$`)

// mayShow reports whether the value of a variable may stand in a job file. inFile has the values that the file gives to it. Such a value
// may be a placeholder for a password, so only a plain setting replaces it.
func (o Origin) mayShow(kv task.KV, inFile []string) bool {
	if o.Kind == Launcher && kv.Name == ArgumentsVar {
		return len(o.HiddenInLine()) == 0
	}
	isSetting := len(inFile) > 0 && plainSetting().MatchString(kv.Value) && !jobfile.LooksSecret(kv.Name)
	return isSetting || !IsHidden("env."+kv.Name, kv.Value)
}

// HiddenInLine returns what LineWithoutSecrets lacks of a launcher's line, sorted: "--set KEY" or "NAME=VALUE" for each value.
func (o Origin) HiddenInLine() (lacking []string) {
	for key, value := range setIn(o.Arguments()) {
		if IsHidden(key, value) {
			lacking = append(lacking, "--set "+key)
		}
	}
	for _, word := range secretOperands(o.Arguments()) {
		name, _, _ := strings.Cut(word, "=")
		lacking = append(lacking, name+"=VALUE")
	}
	slices.Sort(lacking)
	return lacking
}

// LineWithoutSecrets returns Line without the secret values for the parameters of its job file.
func (o Origin) LineWithoutSecrets() string {
	secrets := secretOperands(o.Arguments())
	words, err := runline.Split(o.Line)
	if err != nil || len(secrets) == 0 {
		return o.Line
	}
	return runline.Join(slices.DeleteFunc(words, func(word string) bool { return slices.Contains(secrets, word) }))
}

// parameterValue matches an operand of the form NAME=VALUE.
var parameterValue = lazy.Regexp(`^[a-z][a-z0-9_]*=`)

// secretOperands returns the words NAME=VALUE with which a launcher gives secret values to a job file.
func secretOperands(arguments []string) (words []string) {
	if slices.Contains(arguments, "--") { // a command has no parameters
		return nil
	}
	for _, word := range arguments {
		name, value, _ := strings.Cut(word, "=")
		if parameterValue().MatchString(word) && IsSecretParam(task.Param{Name: name, Type: task.ParamText, Value: value}) {
			words = append(words, word)
		}
	}
	return words
}

// Lacking returns what must be typed beside a job file for the values that may be secret: "NAME=VALUE" or "--set env.NAME" for each.
func (o Origin) Lacking() (words []string) {
	for _, p := range o.spec.Params {
		if p.Given && IsSecretParam(p) {
			words = append(words, p.Name+"=VALUE")
		}
	}
	for _, kv := range o.Variables() {
		words = append(words, "--set env."+kv.Name)
	}
	return words
}
