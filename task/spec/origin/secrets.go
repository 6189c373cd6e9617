package origin

import (
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/spec/jobfile"
	"lanjobs/task/text/lazy"
)

// This file finds the secrets among the values of parameters. Unlike environment variables, most parameters are plain settings, so only a
// name such as token, or a password in a URL, makes one.

// IsSecretParam reports whether the value of a parameter stays out of a job file that lanjobs prints.
func IsSecretParam(p task.Param) bool { return withoutSecrets(p) != p.Value }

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
		name, _, _ := strings.Cut(found, "=")
		if namesSecret(strings.ReplaceAll(name, "-", "_")) {
			return ""
		}
		return found
	})
}

func namesSecret(name string) bool {
	return jobfile.LooksSecret(name) || credentialName().MatchString(name)
}

var (
	// credentialName matches further names than jobfile.LooksSecret, which also decides what a schedule keeps of an earlier --set.
	credentialName = lazy.Regexp(`(?i)(^|_)((ACCESS|ACCOUNT|APP|AUTH|ENCRYPTION|LICEN[CS]E|MASTER|SECRET|SIGNING)_?KEY|` +
		`[A-Z]*(TOKEN|SECRET)|AUTH|AUTHORIZATION|COOKIE|CREDENTIALS?|PWD|SIGNATURE|WEBHOOK)(_|$)`)
	// setting matches a NAME=VALUE in the query of a URL, in a connection string, or among flags.
	setting = lazy.Regexp(`[\w-]+=[^&;?#\s]+`)
	// keyInQuery matches the names that mean a secret only in a URL.
	keyInQuery    = lazy.Regexp(`(?i)[?&](key|sig)=[^&#\s]+`)
	passwordInURL = lazy.Regexp(`://[^/@\s]*:[^/\s]*@`)
)

// HasPasswordInURL reports whether a text has a URL such as postgres://me:PASSWORD@nas.
func HasPasswordInURL(text string) bool { return passwordInURL().MatchString(text) }
