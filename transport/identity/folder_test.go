package identity_test

import (
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"testing"

	"lanjobs/transport/identity"
)

func TestSharedWithParsesAccessLists(t *testing.T) {
	const owner = "S-1-5-21-1-2-3-1001"
	for list, want := range map[string][]string{
		"O:BAG:SYD:P(A;OICI;FA;;;" + owner + ")(A;OICI;FA;;;BA)(A;OICI;FA;;;SY)": nil,
		"D:AI(A;OICIID;FA;;;SY)(A;OICIIOID;FA;;;CO)(A;OICIID;0x1200a9;;;BU)":     {"all users"},
		"D:(A;;FA;;;WD)(A;;FR;;;WD)(A;;FA;;;S-1-5-21-1-2-3-1002)":                {"everybody", "S-1-5-21-1-2-3-1002"},
		"D:(D;;FA;;;WD)(A;;FA;;;BA)S:(AU;SA;FA;;;WD)":                            nil,
		"D:NO_ACCESS_CONTROL": {"everybody"},
		"O:BA":                {"everybody"},
	} {
		if got := identity.ReadAccessList(list, owner); !slices.Equal(got, want) {
			t.Errorf("%s: open to %v, not %v", list, got, want)
		}
	}
}

func TestNewFolderIsPrivate(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "data")
	if err := identity.MakeFolder(dir); err != nil {
		t.Fatal(err)
	}
	if err := identity.SecureFolder(dir); err != nil {
		t.Error(err)
	}
	if who := identity.SharedWith(dir); len(who) > 0 {
		t.Errorf("open to %v", who)
	}
	if info, err := os.Stat(dir); err != nil || runtime.GOOS != "windows" && info.Mode().Perm() != 0o700 {
		t.Errorf("%v, %v", info, err)
	}
}
