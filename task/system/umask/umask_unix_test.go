//go:build unix

package umask

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"testing"
)

func TestEachChildGetsOnlyItsOwnMask(t *testing.T) {
	usual := separateThread
	defer func() { separateThread = usual }()
	for _, separateThread = range []func() bool{usual, func() bool { return false }} {
		var forks sync.WaitGroup
		for _, mask := range []fs.FileMode{0, 0o027, 0o077, 0} {
			forks.Go(func() {
				for range 10 {
					var out strings.Builder
					cmd := exec.Command("sh", "-c", "umask")
					cmd.Stdout = &out
					_, err := Fork(mask, func() (int, error) { return 0, cmd.Start() })
					if err == nil {
						err = cmd.Wait()
					}
					if got, _ := strconv.ParseUint(strings.TrimSpace(out.String()), 8, 9); err != nil || fs.FileMode(got) != own|mask {
						t.Errorf("got the umask %q, want %03o: %v", &out, own|mask, err)
					}
				}
			})
		}
		forks.Wait()
	}
}

func TestOtherThreadsKeepTheirUmask(t *testing.T) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	if !separateThread() {
		t.Skip("all threads share one umask here")
	}
	dir := filepath.Join(t.TempDir(), "new")
	_, err := Fork(Bits, func() (int, error) {
		made := make(chan error)
		go func() { made <- os.Mkdir(dir, 0o777) }()
		return 0, <-made
	})
	if err != nil {
		t.Fatal(err)
	}
	if info, err := os.Stat(dir); err != nil || info.Mode().Perm() != 0o777&^own {
		t.Errorf("got %v, want the mode %03o: %v", info, 0o777&^own, err)
	}
}
