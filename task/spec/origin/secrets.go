package origin

import (
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/folders/listed"
	"lanjobs/task/spec/jobfile"
	"lanjobs/task/text/lazy"
)

// This file finds the secrets of a job. Most parameters are plain settings, so only a name such as token, or a password in a URL, makes
// one. The same rule decides whether a variable keeps the job's output from viewers. Masking costs less, so it takes any variable that
// is not known to be public.

// HasSecrets reports whether a job has env files, or a variable or parameter that MayBeSecret accepts. An exec can read the
// variables of any task, so it always has.
func HasSecrets(spec *task.Spec) bool {
	isSecret := func(kv task.KV) bool {
		return MayBeSecret(task.Param{Name: kv.Name, Type: task.ParamText, Value: kv.Value})
	}
	inStage := func(st task.StageSpec) bool {
		return len(st.EnvFiles) > 0 || slices.ContainsFunc(givenValues(st.Env), isSecret)
	}
	return spec.IsExec() || slices.ContainsFunc(spec.Params, MayBeSecret) || slices.ContainsFunc(spec.Stages, inStage)
}

// HasMaskedValues reports whether the machines may mask something in the output of a job.
func HasMaskedValues(spec *task.Spec) bool {
	return HasSecrets(spec) || slices.ContainsFunc(spec.Stages, func(st task.StageSpec) bool { return len(MaskedVariables(st.Env)) > 0 })
}

// MaskedVariables returns those values in the env of a stage that lanjobs does not quote.
func MaskedVariables(env []task.KV) []task.KV {
	return slices.DeleteFunc(givenValues(env), func(kv task.KV) bool { return IsPublic(kv.Name) })
}

// MaskedParams returns the variables of the parameters that lanjobs does not quote.
func MaskedParams(params []task.Param) (values []task.KV) {
	for _, p := range params {
		if MayBeSecret(p) {
			values = append(values, task.KV{Name: task.ParamVar(p.Name), Value: p.Value})
		}
	}
	return values
}

// givenValues returns the values that a person has given in the env of a stage. Those of a launcher are among its arguments.
func givenValues(env []task.KV) (values []task.KV) {
	_, env = listed.Take(env, "", 0)
	for _, kv := range env {
		switch {
		case kv.Name == ArgumentsVar:
			values = append(values, valuesIn(DecodeArguments(kv.Value))...)
		case !strings.HasPrefix(kv.Name, task.AlertVar):
			values = append(values, kv)
		}
	}
	return values
}

// valuesIn returns the variables and the secret parameters in the arguments of a launcher.
func valuesIn(arguments []string) (values []task.KV) {
	for key, value := range setIn(arguments) {
		if _, name, isVariable := strings.Cut("."+key, ".env."); isVariable {
			values = append(values, task.KV{Name: name, Value: value})
		}
	}
	for _, word := range secretOperands(arguments) {
		name, value, _ := strings.Cut(word, "=")
		values = append(values, task.KV{Name: task.ParamVar(name), Value: value})
	}
	return values
}

// SecretParts returns the secrets within a value: the password of a URL, a setting such as password=…, or a token behind "Bearer".
func SecretParts(value string) (parts []string) {
	for _, found := range passwordInURL().FindAllString(value, -1) {
		_, password, _ := strings.Cut(strings.TrimPrefix(found, "://"), ":")
		parts = append(parts, strings.TrimSuffix(password, "@"))
	}
	settings := slices.DeleteFunc(setting().FindAllString(value, -1), func(found string) bool { return !isSecretSetting(found) })
	for _, found := range append(settings, keyInQuery().FindAllString(value, -1)...) {
		_, secret, _ := strings.Cut(found, "=")
		parts = append(parts, secret)
	}
	for _, match := range tokenInHeader().FindAllStringSubmatch(value, -1) {
		parts = append(parts, match[1])
	}
	return parts
}

// IsSecretParam reports whether the value of a parameter stays out of a job file that lanjobs prints.
func IsSecretParam(p task.Param) bool { return withoutSecrets(p) != p.Value }

// MayBeSecret reports whether a value stays out of alerts and away from viewers. Unlike IsSecretParam it accepts every key, such as
// stripe_key. That may also be a sort_key, so it must not decide which work is the same.
func MayBeSecret(p task.Param) bool {
	isKey := p.Type == task.ParamText && p.Value != "" && keyName().MatchString(p.Name)
	return isKey || IsSecretParam(p)
}

// PlainValues returns what the parameters say about a job's work, sorted by name. A renewed secret makes no other work, and neither does
// it matter whether a value was given or is the default.
func PlainValues(params []task.Param) (values []task.KV) {
	for _, p := range params {
		value := withoutSecrets(p)
		if value != "" {
			values = append(values, task.KV{Name: p.Name, Value: value})
		}
	}
	slices.SortFunc(values, func(a, b task.KV) int { return strings.Compare(a.Name, b.Name) })
	return values
}

// withoutSecrets returns the parts of a parameter's value that are no secret.
func withoutSecrets(p task.Param) string {
	switch {
	case p.Type != task.ParamText:
		return p.Value
	case namesSecret(p.Name):
		return ""
	}
	value := passwordInURL().ReplaceAllString(p.Value, "://")
	value = keyInQuery().ReplaceAllString(value, "")
	return setting().ReplaceAllStringFunc(value, func(found string) string {
		if isSecretSetting(found) {
			return ""
		}
		return found
	})
}

func isSecretSetting(text string) bool {
	name, _, _ := strings.Cut(text, "=")
	return namesSecret(strings.ReplaceAll(name, "-", "_"))
}

func namesSecret(name string) bool {
	return jobfile.LooksSecret(name) || credentialName().MatchString(name)
}

var (
	// credentialName matches further names than jobfile.LooksSecret, which also decides what a schedule keeps of an earlier --set.
	credentialName = lazy.Regexp(`(?i)(^|_)((ACCESS|ACCOUNT|APP|AUTH|ENCRYPTION|LICEN[CS]E|MASTER|SECRET|SIGNING)_?KEY|` +
		`[A-Z]*(TOKEN|SECRET)|AUTH|AUTHORIZATION|COOKIE|CREDENTIALS?|PWD|SIGNATURE|WEBHOOK)(_|$)`)
	keyName = lazy.Regexp(`(?i)(^|_)KEY$`)
	// setting matches a NAME=VALUE in the query of a URL, in a connection string, or among flags.
	setting = lazy.Regexp(`[\w-]+=[^&;?#\s]+`)
	// keyInQuery matches the names that mean a secret only in a URL.
	keyInQuery    = lazy.Regexp(`(?i)[?&](key|sig)=[^&#\s]+`)
	passwordInURL = lazy.Regexp(`://[^/@\s]*:[^/\s]*@`)
	tokenInHeader = lazy.Regexp(`(?i)(?:\b(?:bearer|basic|token)|key:)\s+(\S+)`)
)

// HasPasswordInURL reports whether a text has a URL such as postgres://me:PASSWORD@nas.
func HasPasswordInURL(text string) bool { return passwordInURL().MatchString(text) }
