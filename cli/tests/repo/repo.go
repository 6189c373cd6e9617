package repo

import (
	"os"
	"path/filepath"
	"testing"
)

// Root is the top of the checkout, as seen from the folder of a test in cli/tests.
const Root = "../../.."

// ReadText returns the content of a file, or fails the test.
func ReadText(t *testing.T, path ...string) string {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(path...))
	if err != nil {
		t.Fatalf("%v (the files of a new release are written by: make freeze)", err)
	}
	return string(data)
}
