package jobfile

import (
	"strings"
	"testing"
)

func TestAgeInMinutesGetsANote(t *testing.T) {
	for age, wantsNote := range map[string]bool{"3m": true, "90d": false} {
		job, diags := LoadJob("job.yaml", []byte("name: a\nrun: a\nretain: "+age), Options{})
		hasNote := strings.Contains(strings.Join(job.Notes, "\n"), "minutes")
		if len(diags) > 0 || hasNote != wantsNote {
			t.Errorf("retain: %s has the notes %q and the errors %v, want a note: %t", age, job.Notes, diags, wantsNote)
		}
	}
}
