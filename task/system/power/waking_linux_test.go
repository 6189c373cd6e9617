package power

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"
)

// The real alarm and the real sleep are tested by make vm.

func TestTestsOnlyPretendToWakeAndSleep(t *testing.T) {
	file := filepath.Join(t.TempDir(), "pretended")
	for _, value := range []string{"", file} {
		t.Setenv(PretendVariable, value)
		w := SystemWaking()
		_, alarmPretends := w.Alarm.(pretender)
		_, sleepPretends := w.Suspender.(pretender)
		if !alarmPretends || !sleepPretends {
			t.Fatalf("a test has the real means: %+v", w)
		}
		if w.Alarm.Set(time.Unix(60, 0)) != nil || w.Suspender.Suspend() != nil || w.Alarm.Set(time.Time{}) != nil {
			t.Errorf("pretending fails with %q", value)
		}
	}
	if text, _ := os.ReadFile(file); string(text) != "alarm 1970-01-01T00:01:00Z\nsuspend\nalarm off\n" {
		t.Errorf("%q", text)
	}
}

func TestCardsAndTheirWakeOnLAN(t *testing.T) {
	root := t.TempDir()
	for name, text := range map[string]string{
		"net/lo/address": "", "net/eth0/address": "", "net/eth1/address": "", "net/eth2/operstate": "down\n", "net/virt0/address": "", "net/wlan0/phy80211": "",
		"pci0/power/wakeup": "disabled\n", "pci1/power/wakeup": "disabled\n", "virtio/power/control": "",
		"usb/power/wakeup": "enabled\n", "usb/1.0/bInterfaceNumber": "00\n",
	} {
		path := filepath.Join(root, name)
		if os.MkdirAll(filepath.Dir(path), 0o755) != nil || os.WriteFile(path, []byte(text), 0o644) != nil {
			t.Fatal("cannot write", path)
		}
	}
	for card, device := range map[string]string{"eth0": "pci0", "eth1": "usb/1.0", "eth2": "pci0", "virt0": "virtio", "wlan0": "pci1"} {
		if err := os.Symlink(filepath.Join(root, device), filepath.Join(root, "net", card, "device")); err != nil {
			t.Fatal(err)
		}
	}
	want := []Card{{"eth0", false, SettingOff}, {"eth1", false, SettingOn}, {"virt0", false, SettingUnknown}, {"wlan0", true, SettingOff}}
	if got := cardsUnder(filepath.Join(root, "net")); !slices.Equal(got, want) {
		t.Errorf("%+v", got)
	}
}
