package share

import (
	"strings"
	"testing"

	"github.com/moby/sys/mountinfo"
)

func useMountTable(t *testing.T, table string) {
	t.Cleanup(func() { readMountTable = mountinfo.GetMounts })
	readMountTable = func(filter mountinfo.FilterFunc) ([]*mountinfo.Info, error) {
		return mountinfo.GetMountsFromReader(strings.NewReader(table), filter)
	}
}

func TestMountOfAFolder(t *testing.T) {
	const table = `26 1 254:0 / / rw,relatime - ext4 /dev/vda rw
30 26 0:30 / /mnt rw - nfs4 nas:/x rw
31 30 0:31 / /mnt/local rw shared:1 master:2 - xfs /dev/sdb rw
32 26 0:32 / /home/anna/my\040share rw - cifs //pc/x rw
33 26 0:33 / /media rw - fuse.sshfs me@pc: rw
34 26 0:34 / /wsl rw - 9p C: rw
35 31 0:35 / /mnt/local rw - tmpfs none rw
36 26 0:36 / /nas/a` + "\u3000" + `b rw - smb3 //nas/x rw
37 26 0:37 / /docker rw - 9p C:\134Program\040Files rw,aname=drvfs;path=C:\Program Files
38 26 0:38 / /nameless rw - tmpfs  rw
`
	useMountTable(t, table)
	for dir, want := range map[string]string{"/data": "ext4", "/mnt": "nfs4", "/mnt/a/b": "nfs4", "/mnt/local/x": "tmpfs", "/mntx": "ext4",
		"/home/anna/my share/lanjobs": "cifs", "/media/x": "fuse.sshfs", "/wsl/c": "9p",
		"/nas/a\u3000b/c": "smb3", "/nas/a": "ext4", "/docker": "9p", "/nameless": "tmpfs"} {
		got := MountOf(dir).System
		if got != want {
			t.Errorf("%s is on %q, want %q", dir, got, want)
		}
		if IsNetwork(got) != (got != "ext4" && got != "tmpfs") {
			t.Errorf("%s is a share: %v", got, IsNetwork(got))
		}
	}
}

func TestMountOfReadsTheKernelsTable(t *testing.T) {
	if s := MountOf("/proc/self"); s != (Mount{"/proc", "proc"}) {
		t.Errorf("/proc is on %q", s)
	}
}

func TestUnreadableMountTablePassesNoGuard(t *testing.T) {
	useMountTable(t, "26 1 254:0 / / rw - ext4 /dev/vda rw\nnonsense\n")
	dir := t.TempDir()
	if err := Mounted(dir); err == nil || !strings.Contains(err.Error(), "cannot tell") {
		t.Errorf("Mounted returns %v, want an error about the table", err)
	}
	if !IsUnmounted(dir) {
		t.Error("IsUnmounted returns false, want true")
	}
}

func TestRemovableMountAndItsLoss(t *testing.T) {
	for dir, want := range map[string]string{"/": "", "/proc": "/proc", "/proc/self": "/proc", "/proc/no-such-folder": ""} {
		if got := RemovableMount(dir).Point; got != want {
			t.Errorf("%s: got the mount point %q, want %q", dir, got, want)
		}
	}
	for point, want := range map[string]bool{"/proc": false, t.TempDir(): true} {
		if got := IsUnmounted(point); got != want {
			t.Errorf("IsUnmounted(%s) = %v, want %v", point, got, want)
		}
	}
}
