package identity_test

import (
	"errors"
	"strings"
	"testing"

	"lanjobs/transport/identity"
)

func TestGenerationsAreOrderedAndDistinct(t *testing.T) {
	if identity.GenerationNumber(0) != 1 || identity.GenerationNumber(1) != 1 {
		t.Error("the first generation is 1")
	}
	a, b := identity.NextGeneration(1, 4), identity.NextGeneration(4)
	if identity.GenerationNumber(a) != 5 || identity.GenerationNumber(b) != 5 || a == b || a <= identity.NextGeneration(3) {
		t.Errorf("%x %x", a, b)
	}
	if err := identity.CheckGeneration(a, b); !errors.Is(err, identity.ErrWrongGeneration) || !strings.Contains(err.Error(), "independent recoveries") {
		t.Errorf("%v", err)
	}
	if err := identity.CheckGeneration(1, a); !strings.Contains(err.Error(), "generation 1, the receiver 5") {
		t.Errorf("%v", err)
	}
}
