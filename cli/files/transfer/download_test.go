package transfer

import (
	"io/fs"
	"os"
	"testing"

	"lanjobs/task"
)

func TestResultsStayPrivateAndBecomeWritable(t *testing.T) {
	for left, want := range map[uint32]fs.FileMode{0o644: 0o666, 0o444: 0o666, 0o755: 0o777, 0o600: 0o600, 0o400: 0o600, 0o640: 0o660, 0o700: 0o700, 0o711: 0o700, 0: 0o666} {
		if got := createMode(task.File{Mode: left}); got != want {
			t.Errorf("a result with mode %o is created with %o, want %o", left, got, want)
		}
	}
}

func TestRemoveTempSparesAnyOtherName(t *testing.T) {
	h := newHome(t)
	root, err := os.OpenRoot(h.into)
	h.must(err)
	defer root.Close()
	for name, stays := range map[string]bool{"film.part": true, ".lanjobs-0.part": false} {
		h.put(name, "x")
		removeTemp(root, name)
		if h.has(name) != stays {
			t.Errorf("%s has stayed: %t, want %t", name, h.has(name), stays)
		}
	}
}
