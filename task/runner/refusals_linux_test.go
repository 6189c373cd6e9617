package runner

import (
	"strings"
	"testing"

	"lanjobs/task/runner/container/podmantest"
)

func containerRefusesCheckpoints(t *testing.T, _ *podmantest.Podman) {
	p := newPlaceToMount(t)
	stopCase{isRefused: true}.check(t, p, p.contained(goesOn), "lanjobs")

	b := newTestRunner(t)
	x, _ := b.run(inImage(script("lanjobs task save 1; touch log; lanjobs task save 2")))
	if said := b.log(x, "stderr"); len(b.backend.saved()) != 1 || !strings.Contains(said, "written log") {
		t.Errorf("saved %+v, and said %q; want only the second call refused", b.backend.saved(), said)
	}
}
