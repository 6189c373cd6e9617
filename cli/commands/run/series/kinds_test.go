package series

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestResultsOfOnePatternAreOfOneKind(t *testing.T) {
	dir := t.TempDir()
	kindOf := kindClassifier(dir, []string{"done/${LANJOBS_ITEM}", "done/${LANJOBS_ITEM}.ok", "out/${LANJOBS_ITEM_STEM}/*"})
	kinds := [][]string{
		{"done/a.jpg", "done/2024/b.png"},
		{"done/a.jpg.ok", "done/2024/b.png.ok"},
		{"out/a/_SUCCESS", "out/b/_SUCCESS"},
		{"out/a/1.csv", "out/b/2.csv"},
	}
	seen := map[string]bool{}
	for _, pair := range kinds {
		first, second := kindOf(filepath.Join(dir, pair[0])), kindOf(filepath.Join(dir, pair[1]))
		if first != second || seen[first] {
			t.Errorf("%q have the kinds %q and %q, after %v", pair, first, second, seen)
		}
		seen[first] = true
	}
}

func TestRedirectionShowsWhichResultsTakeOutput(t *testing.T) {
	dir := t.TempDir()
	kindOf := kindClassifier(dir, []string{"done/${LANJOBS_ITEM_NAME}", "done/${LANJOBS_ITEM_NAME}.ok"})
	for script, want := range map[string]string{
		`sh -c grep ERR "${LANJOBS_ITEM}" > done/"${LANJOBS_ITEM_NAME}" || true`: "/0",
		`check 2>>"./done/$LANJOBS_ITEM_NAME"; touch done/$LANJOBS_ITEM_NAME.ok`: "/0",
		`check >'done/'$(basename "$LANJOBS_ITEM").ok`:                           "/0/1",
		`check >/dev/null 2>&1 >log && touch done/${LANJOBS_ITEM_NAME}.ok`:       "",
		`check && : > done/${LANJOBS_ITEM_NAME}.ok`:                              "",
		"check\n>done/${LANJOBS_ITEM_NAME}.ok":                                   "",
	} {
		if got := strings.Join(redirectedKinds(script, dir, kindOf), " "); got != want {
			t.Errorf("%s: got %q, want %q", script, got, want)
		}
	}
}
