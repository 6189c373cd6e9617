package origin

import (
	"encoding/json"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/folders/listed"
	"lanjobs/task/spec/jobfile"
	"lanjobs/task/text/lazy"
)

// SetKeys returns the keys outside env that the job got from --set, and that its file still has with these values.
func (o Origin) SetKeys() map[string]string { return jobfile.SetKeys(o.File()) }

// RecordedIn returns the keys that the text of a job file lists as given with --set, even if a person has changed their values since.
func RecordedIn(file string) map[string]string { return jobfile.RecordedKeys(file) }

// Variables returns the environment variables that the job got from --set: those that differ from its job file. They may be secrets.
func (o Origin) Variables() (set []task.KV) {
	written := jobfile.WrittenEnv(o.File())
	for _, st := range o.spec.Stages {
		own, inFile := written[st.Name] // lanjobs adds some stages itself
		_, env := listed.Take(st.Env, "", 0)
		for _, kv := range env {
			if inFile && !slices.Contains(own, kv) && !slices.Contains(set, kv) {
				set = append(set, kv)
			}
		}
	}
	return set
}

// SetOfLine returns the values for each --set of Line, also those that it leaves out. It may have further keys.
func (o Origin) SetOfLine() map[string]string {
	if arguments := o.Arguments(); arguments != nil {
		return setIn(arguments)
	}
	values := RecordedIn(o.File())
	for _, kv := range o.spec.Stages[len(o.spec.Stages)-1].Env {
		values["env."+kv.Name] = kv.Value
	}
	return values
}

// ArgumentsVar has the arguments of a launcher's line as JSON. In its command, other users could read the passwords among them.
const ArgumentsVar = "SCHEDULED_LINE"

// EncodeArguments returns the value of ArgumentsVar. It has no $, so that no node takes a part of it for a variable.
func EncodeArguments(arguments []string) string {
	text, _ := json.Marshal(arguments) // any string has a JSON form
	return strings.ReplaceAll(string(text), "$", `\u0024`)
}

// DecodeArguments returns the arguments in a value of ArgumentsVar, or nil.
func DecodeArguments(value string) []string {
	var arguments []string
	if json.Unmarshal([]byte(value), &arguments) != nil {
		return nil
	}
	return arguments
}

// Arguments returns what a launcher gives to lanjobs run: flags as --NAME=VALUE, and then the operands. It is nil for any other job, and
// for a launcher that has lost them.
func (o Origin) Arguments() []string {
	if o.Kind != Launcher {
		return nil
	}
	value, _ := task.Lookup(o.spec.Stages[0].Env)(ArgumentsVar)
	return DecodeArguments(value)
}

// setIn returns the values of --set in the arguments of a launcher.
func setIn(arguments []string) map[string]string {
	set := map[string]string{}
	for _, argument := range arguments {
		if argument == "--" {
			break
		}
		if entry, isSet := strings.CutPrefix(argument, "--set="); isSet {
			key, value, _ := strings.Cut(entry, "=")
			set[key] = value
		}
	}
	return set
}

// IsHidden reports whether a line that lanjobs shows leaves out the value of a --set. It does for an environment variable that may be a
// secret.
func IsHidden(key, value string) bool {
	_, variable, isVariable := strings.Cut("."+key+".", ".env.")
	return isVariable && value != "" && !IsPublic(strings.TrimSuffix(variable, "."))
}

var publicName = lazy.Regexp(`^(\w*PATH|(\w+_)?(HOME|DIR|THREADS)|TMPDIR|LANG|LANGUAGE|LC_\w+|TZ|SHELL|TERM|VIRTUAL_ENV|CUDA_VISIBLE_DEVICES)$`)

// IsPublic reports whether an environment variable is known to hold no secret. An unknown one may: DATABASE often has a password.
func IsPublic(variable string) bool {
	return publicName().MatchString(variable) && !jobfile.LooksSecret(variable)
}
