//go:build unix

package share

import (
	"slices"
	"strings"
	"testing"
)

func TestPlannedMounts(t *testing.T) {
	text := "# a comment /x y\nUUID=1 / ext4 defaults 0 1\nnas:/v /mnt/my\\040nas nfs defaults 0 0\nUUID=2 none swap sw 0 0\n\n//nas/b /srv/b/ cifs ro\n"
	if got, want := plannedMounts(text), []string{"/", "/mnt/my nas", "/srv/b"}; !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestMounted(t *testing.T) {
	planned, system := []string{"/", "/mnt/nas", "/home"}, Mount{"/", "ext4"}
	for _, c := range []struct {
		dir   string
		on    Mount
		empty bool
		want  string
	}{
		{"/mnt/nas", system, true, "on /mnt/nas"},
		{"/mnt/nas/backup", system, false, "on /mnt/nas"}, // an earlier job has written there while the share was gone
		{"/mnt/nas/backup", Mount{"/mnt/nas", "nfs4"}, true, ""},
		{"/mnt/nas/backup", Mount{"/mnt/nas/backup", "nfs4"}, false, ""},
		{"/mnt/nas2", system, false, ""},
		{"/media/usb", system, true, "empty folder"},
		{"/home/anna/nas", Mount{"/home", "ext4"}, true, "empty folder"},
		{"/media/usb", Mount{"/media/usb", "vfat"}, true, ""},
		{"/media/usb", Mount{}, true, ""},
	} {
		if err := mounted(c.dir, c.on, planned, c.empty); (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

func TestUnicodeSpaceInFstabIsPartOfTheName(t *testing.T) {
	text := "nas:/v\t/mnt/my\u00a0nas nfs ro\n//nas/写真\u30002024 /mnt/写真\u30002024 cifs ro\n"
	if got, want := plannedMounts(text), []string{"/mnt/my\u00a0nas", "/mnt/写真\u30002024"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
