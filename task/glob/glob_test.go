package glob

import (
	"slices"
	"testing"
	"testing/fstest"
)

func TestRepeatedPatternPartsAreKept(t *testing.T) {
	for _, pattern := range []string{"*/*/*", "a/a/x", "**/**/x"} {
		if got, err := Files(fstest.MapFS{"top": {}, "a/a/x": {}}, pattern, new(int)); !slices.Equal(got, []string{"a/a/x"}) {
			t.Errorf("%s: %q, %v", pattern, got, err)
		}
	}
}

func TestEscapedNameMatchesOnlyItself(t *testing.T) {
	const name = `[1] a\b/*?.mkv`
	if got, err := Files(fstest.MapFS{name: {}, `[1] a\b/xy.mkv`: {}}, Escape(name), new(int)); !slices.Equal(got, []string{name}) {
		t.Errorf("%q, %v", got, err)
	}
	for pattern, want := range map[string]string{Escape(name): `[1] a\b`, "out/**/x": "out", "out*/x": "."} {
		if got := Dir(pattern); got != want {
			t.Errorf("Dir(%q) = %q", pattern, got)
		}
	}
}
