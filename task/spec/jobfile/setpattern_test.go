package jobfile

import (
	"maps"
	"strings"
	"testing"
)

func environmentOn(goos string) Environment {
	variables := []string{"OMP_A=1", "OMP_EMPTY=", "OMP_TEXT=${HOME}=x", "omp_low=2", "LANG=C", "LANJOBS_DATA_DIR=/data", "TOKEN=secret"}
	return Environment{GOOS: goos, Environ: func() []string { return variables }}
}

func TestPatternPassesTheVariablesWithItsPrefix(t *testing.T) {
	for _, c := range []struct {
		goos, words string
		want        map[string]string
	}{
		{"linux", "env.OMP_*", map[string]string{"env.OMP_A": "1", "env.OMP_EMPTY": "", "env.OMP_TEXT": "$${HOME}=x"}},
		{"linux", "env.NONE_*", map[string]string{}},
		{"linux", "env.LAN*", map[string]string{"env.LANG": "C"}},
		{"linux", "env.OMP_A=typed env.OMP_A*", map[string]string{"env.OMP_A": "typed"}},
		{"linux", "env.GLOB=*", map[string]string{"env.GLOB": "*"}},
		{"linux", "env.OMP_L*", map[string]string{}},
		{"windows", "env.OMP_L*", map[string]string{"env.omp_low": "2"}},
	} {
		got, err := ParseSet(strings.Fields(c.words), environmentOn(c.goos))
		if err != nil || !maps.Equal(got, c.want) {
			t.Errorf("%s on %s: got %v and the error %v, want %v", c.words, c.goos, got, err, c.want)
		}
	}
}

func TestPatternWithoutAPrefixIsRefused(t *testing.T) {
	for word, want := range map[string]string{
		"env.*":         "every operator can read them",
		"env.**":        "every operator can read them",
		"env.*_OPTIONS": "can only follow a prefix",
		"env.A*B":       "can only follow a prefix",
		"env.LANJOBS_*": "set by lanjobs itself",
	} {
		if _, err := ParseSet([]string{word}, environmentOn("linux")); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got the error %v, want one with %q", word, err, want)
		}
	}
}
