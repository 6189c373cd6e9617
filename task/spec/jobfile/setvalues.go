package jobfile

import (
	"slices"

	"lanjobs/task"
	"lanjobs/task/text/lazy"
)

// WrittenEnv returns the variables that the text of a job file gives to each stage, by the stage's name. It needs none of the files that
// the job refers to. It returns nil if the text is no job file.
func WrittenEnv(source string) map[string][]task.KV {
	root := treeOf(source)
	if root == nil {
		return nil
	}
	f := newWalker(newDiagnostics(0), &remarks{}, false).file(root)
	if f.inherited() > maxInherited {
		return nil
	}
	out := map[string][]task.KV{}
	for _, s := range f.stages {
		out[s.name] = env(s, nil)
	}
	return out
}

// WrittenValues returns the values other than "" that the stages of a job file give to a variable, sorted.
func WrittenValues(stages map[string][]task.KV, name string) (out []string) {
	for _, env := range stages {
		for _, kv := range env {
			if kv.Name == name && kv.Value != "" {
				out = append(out, kv.Value)
			}
		}
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// LooksSecret reports whether the name of a variable suggests a password, a token or a key.
func LooksSecret(name string) bool { return secretName().MatchString(name) }

var secretName = lazy.Regexp(`(?i)(^|_)([A-Z]*PASSWORD|PASS|PASSWD|PASSPHRASE|SECRET|TOKEN|API_?KEY|PRIVATE_?KEY)(_|$)`)
