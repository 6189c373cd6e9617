package runner

import (
	"strings"
	"testing"

	"lanjobs/task/runner/container/podmantest"
	"lanjobs/task/system/systemtest/tier"
)

func TestImageWithoutBashIsStrict(t *testing.T) {
	tier.Slow(t)
	for _, entry := range podmantest.New(t, self(t), "").Env {
		name, value, _ := strings.Cut(entry, "=")
		t.Setenv(name, value)
	}
	b := newTestRunner(t)
	for text, want := range map[string]string{
		`echo "$LANJOBS_GPU" | cat`: "exit 0",
		"false | cat":               "exit 1",
		": $(echo $LANJOBS_ITEM)":   "exit 65: LANJOBS_ITEM is not set",
	} {
		if _, e := b.run(inImage(inStrictShell(text))); !strings.HasPrefix(e.Outcome.Full(), want) {
			t.Errorf("%s: got %s, want %s", text, e.Outcome.Full(), want)
		}
	}
}
