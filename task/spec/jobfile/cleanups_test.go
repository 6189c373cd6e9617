package jobfile

import (
	"strings"
	"testing"
)

func TestWhenFailureBehindACleanupMustSayWhatItNeeds(t *testing.T) {
	const backup = "name: backup\nstages:\n- {name: copy, run: x}\n- {name: unmount, when: always, run: x}\n- {name: start, when: always, run: x}\n"
	const page = backup + "- {name: page, when: failure, run: x}"
	spec, diags := Load("job.yaml", []byte(page), Options{})
	said := Render("job.yaml", diags)
	if spec != nil || !strings.Contains(said, "job.yaml:6:") {
		t.Fatalf("want a refusal in line 6, got: %s", said)
	}
	for _, choice := range []string{"needs: [copy, start]", "needs: [start]"} {
		if !strings.Contains(said, choice) {
			t.Errorf("the refusal lacks %s: %s", choice, said)
		}
		if spec, diags := Load("job.yaml", []byte(strings.Replace(page, "page,", "page, "+choice+",", 1)), Options{}); spec == nil {
			t.Errorf("%s is refused: %s", choice, Render("job.yaml", diags))
		}
	}
	if spec, diags := Load("job.yaml", []byte(page), Options{IsStored: true}); spec == nil {
		t.Errorf("the text of a stored job is refused: %s", Render("job.yaml", diags))
	}
	if spec, diags := Load("job.yaml", []byte(backup+"- {name: prune, run: x}\n- {name: page, when: failure, run: x}"), Options{}); spec == nil {
		t.Errorf("when: failure behind ordinary work is refused: %s", Render("job.yaml", diags))
	}
}
