package jobfile

import (
	"fmt"
	"strings"

	"lanjobs/task"
)

// Environment is where --set finds the values of variables.
type Environment struct {
	Getenv  func(string) string
	Environ func() []string // as os.Environ
	GOOS    string
}

// IsPattern reports whether a value of --set has the form env.PREFIX*, or tries to.
func IsPattern(word string) bool {
	return strings.HasPrefix(word, envPrefix) && strings.Contains(word, "*") && !strings.Contains(word, "=")
}

// matching returns the variables that a pattern such as env.OMP_* stands for. There may be none.
func (e Environment) matching(pattern string) ([]task.KV, error) {
	prefix, rest, _ := strings.Cut(strings.TrimPrefix(pattern, envPrefix), "*")
	switch {
	case prefix == "" && strings.Trim(rest, "*") == "":
		return nil, fmt.Errorf("--set '%s' would store all your variables with the job, where every operator can read them, also passwords and tokens. "+
			"Name a prefix, as in --set 'env.OMP_*'", pattern)
	case rest != "":
		return nil, fmt.Errorf("--set '%s': a * can only follow a prefix, as in --set 'env.OMP_*'", pattern)
	case isSetByLanjobs(prefix) && strings.Contains(prefix, "_"):
		return nil, fmt.Errorf("--set '%s': LANJOBS_… variables are set by lanjobs itself", pattern)
	}
	var found []task.KV
	for _, entry := range e.Environ() {
		name, value, _ := strings.Cut(entry, "=")
		matches := strings.HasPrefix(name, prefix)
		if e.GOOS == "windows" {
			matches = strings.HasPrefix(strings.ToUpper(name), strings.ToUpper(prefix))
		}
		if matches && !isSetByLanjobs(name) {
			found = append(found, task.KV{Name: name, Value: task.EscapeVars(value)}) // the user has not seen the value, and means no ${X} in it
		}
	}
	return found, nil
}

func isSetByLanjobs(variable string) bool {
	return strings.HasPrefix(strings.ToUpper(variable)+"_", "LANJOBS_")
}
