//go:build linux

package harness

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
)

// SmallDisk puts the data folder of a node on a file system of its own, with the given number of megabytes.
func (n *Member) SmallDisk(mb int) {
	n.Lab.T.Helper()
	if os.Geteuid() != 0 {
		n.Lab.T.Skip("mounting a small disk needs root")
	}
	if err := os.MkdirAll(n.Dir, 0o700); err != nil {
		n.Lab.T.Fatal(err)
	}
	if err := syscall.Mount("tmpfs", n.Dir, "tmpfs", 0, fmt.Sprintf("size=%dm,mode=700", mb)); err != nil {
		n.Lab.T.Skipf("no small disk can be mounted here: %v", err)
	}
	n.Lab.T.Cleanup(func() { _ = syscall.Unmount(n.Dir, syscall.MNT_DETACH) })
}

// FillDisk fills the disk and returns a function that frees the space.
func (n *Member) FillDisk() (free func()) {
	n.Lab.T.Helper()
	path := filepath.Join(n.Dir, "ballast")
	f, err := os.OpenFile(path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		n.Lab.T.Fatal(err)
	}
	for size := 1 << 20; size >= 1; {
		if _, err := f.Write(make([]byte, size)); errors.Is(err, syscall.ENOSPC) {
			size /= 2
		} else if err != nil {
			n.Lab.T.Fatal(err)
		}
	}
	_ = f.Close()
	return func() {
		if err := os.Remove(path); err != nil {
			n.Lab.T.Error(err)
		}
	}
}

// OwnDisk puts the data folder of a node on a disk of its own. Hang stops the disk from answering, until mend.
func (n *Member) OwnDisk() {
	n.Lab.T.Helper()
	if os.Geteuid() != 0 {
		n.Lab.T.Skip("mounting a disk needs root")
	}
	image := n.Dir + ".img"
	if err := errors.Join(os.MkdirAll(n.Dir, 0o700), os.WriteFile(image, nil, 0o600), os.Truncate(image, 200<<20)); err != nil {
		n.Lab.T.Fatal(err)
	}
	for _, words := range [][]string{{"mkfs.ext4", "-q", image}, {"mount", "-o", "loop", image, n.Dir}, {"chmod", "700", n.Dir}, {"fsfreeze", "-f", n.Dir}, {"fsfreeze", "-u", n.Dir}} {
		if out, code := n.Lab.Command(words...); code != 0 {
			n.Lab.T.Skipf("no disk can be mounted and stopped here: %s: %s", words[0], out)
		}
		if words[0] == "mount" {
			n.Lab.T.Cleanup(func() {
				n.Lab.Command("fsfreeze", "-u", n.Dir)
				_ = syscall.Unmount(n.Dir, syscall.MNT_DETACH)
			})
		}
	}
}

func (n *Member) Hang() (mend func()) {
	n.Lab.T.Helper()
	if out, code := n.Lab.Command("fsfreeze", "-f", n.Dir); code != 0 {
		n.Lab.T.Fatal(out)
	}
	return func() {
		if out, code := n.Lab.Command("fsfreeze", "-u", n.Dir); code != 0 {
			n.Lab.T.Error(out)
		}
	}
}
