//go:build e2e && linux

package syncer

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"lanjobs/task/system/systemtest"
	"lanjobs/task/system/systemtest/tier"
)

// On a Mac and on Windows, the folder for temporary files ignores case already.
func TestLawsHoldOnADiskThatIgnoresCase(t *testing.T) {
	disk := mountExFAT(t)
	for name, play := range map[string]func(*story){"results": (*story).playForResults, "losses": (*story).playForLosses, "moves": (*story).playMoves} {
		t.Run(name, func(t *testing.T) {
			for seed := range tier.Seeds(t, 30) { // one at a time, because the kernel keeps the names that are in use
				t.Run(fmt.Sprint(seed), func(t *testing.T) {
					s := newStory(t, seed, disk)
					s.afterChange = func() { s.must(forgetNames(disk)) }
					if !s.ignoresCase {
						t.Fatal("the disk tells the cases apart")
					}
					play(s)
				})
			}
		})
	}
	t.Run("spellings", func(t *testing.T) { checkSpellings(t, disk) })
}

// forgetNames stands for the second that passes between a user's change and a run. So long, FUSE remembers each spelling of a name by itself,
// and shows a file under one that was replaced under another.
func forgetNames(disk string) error { return unix.Mount("", disk, "", unix.MS_REMOUNT, "") }

func mountExFAT(t *testing.T) string {
	systemtest.NeedPrograms(t, "mkfs.exfat", "mount.exfat-fuse", "losetup")
	if os.Getuid() != 0 {
		t.Skip("only root may mount a disk")
	}
	if !exists("/dev/fuse") || !exists("/dev/loop-control") {
		t.Skip("no FUSE or loop devices here")
	}
	run := func(program string, args ...string) string {
		out, err := exec.Command(program, args...).CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v\n%s", program, err, out)
		}
		return strings.TrimSpace(string(out))
	}
	image, disk := filepath.Join(t.TempDir(), "image"), t.TempDir()
	run("truncate", "--size=256M", image)
	run("mkfs.exfat", image)
	device := run("losetup", "--find", "--show", image)
	defer run("losetup", "--detach", device) // it stays while it is mounted
	run("mount.exfat-fuse", device, disk)
	t.Cleanup(func() { run("umount", disk) })
	return disk
}
