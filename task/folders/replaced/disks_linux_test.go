package replaced

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"lanjobs/task/system/systemtest"
	"lanjobs/task/system/systemtest/tier"
)

func TestFileOnAnotherDiskIsKeptCountedAndExpiredThere(t *testing.T) {
	tier.Medium(t) // a mount needs root
	f, disk := newFolder(t), t.TempDir()
	if err := syscall.Mount("none", disk, "tmpfs", 0, "size=1m"); err != nil {
		t.Skipf("no disk can be mounted here: %v", err)
	}
	t.Cleanup(func() { must(t, syscall.Unmount(disk, syscall.MNT_DETACH)) })
	systemtest.Symlink(t, disk, filepath.Join(f.Dir, "photos"))

	photo := string(make([]byte, 200<<10))
	mustKeep(t, f, "photos/may/a.jpg", photo, "one")
	wantKept(t, f.Dir, nil)
	wantKept(t, disk, map[string]string{today + "/may/a.jpg": photo})

	isOwn := func(file File) bool { return file.Name == "photos/may/a.jpg" }
	want := Amount{Files: 1, Bytes: int64(len(photo))}
	if all, own := f.Count(), f.CountOwn(isOwn); all != want || own != want {
		t.Errorf("counted %v, of which %v may expire; want %v for both", all, own, want)
	}
	if !f.Measure().IsLarge {
		t.Error("a fifth of the other disk does not count as large")
	}
	deleted, err := f.Expire(0, isOwn)
	if err != nil || deleted != want {
		t.Errorf("deleted %v (%v), want %v", deleted, err, want)
	}
	for _, dir := range []string{f.Dir, disk} {
		if _, err := os.Lstat(filepath.Join(dir, DirName)); err == nil {
			t.Errorf("%s still has a store", dir)
		}
	}
}
