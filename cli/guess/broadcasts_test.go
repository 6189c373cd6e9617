package guess

import (
	"strings"
	"testing"
)

func TestABroadcastAfterAToleratedFailureGetsANote(t *testing.T) {
	const (
		tolerant = "- {name: save, broadcast: true, success: {at_least: 1}, run: a}\n"
		between  = "- {name: work, run: b}\n"
		later    = "- {name: clear, broadcast: true, run: c}\n"
	)
	for stages, wantsNote := range map[string]bool{
		tolerant + later:           true,
		tolerant + between + later: true,
		"- {name: save, broadcast: true, success: {at_least: 80%}, run: a}\n" + later:  true,
		"- {name: save, broadcast: true, success: {at_least: any}, run: a}\n" + later:  true,
		"- {name: save, broadcast: true, success: {at_least: 100%}, run: a}\n" + later: false,
		"- {name: save, broadcast: true, run: a}\n" + later:                            false,
		"- {name: save, shards: 3, success: {at_least: 1}, run: a}\n" + later:          false,
		tolerant + between: false,
		tolerant + "- {name: clear, broadcast: true, needs: [], run: c}\n":                            false,
		tolerant + "- {name: clear, broadcast: true, when: failure, run: c}\n":                        false,
		tolerant + between + "- {name: clear, broadcast: true, when: always, undoes: save, run: c}\n": false,
	} {
		notes := notesOf(t, t.TempDir(), "stages:\n"+stages, nil)
		namesBoth := strings.HasPrefix(notes, "stage clear:") && strings.Contains(notes, "failure of save")
		if wantsNote && !namesBoth || !wantsNote && notes != "" {
			t.Errorf("%sgets: %q", stages, notes)
		}
	}
}
