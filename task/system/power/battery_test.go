//go:build linux

package power

import (
	"os"
	"path/filepath"
	"testing"
)

func TestPowerSupplies(t *testing.T) {
	mains := func(online string) supply { return supply{kind: "Mains", online: online} }
	battery := func(status string) supply { return supply{kind: "Battery", status: status} }
	for _, c := range []struct {
		all     []supply
		has, on bool
	}{
		{nil, false, false},
		{[]supply{mains("1")}, false, false},
		{[]supply{mains("1"), battery("Discharging")}, true, false},
		{[]supply{mains("0"), battery("Discharging")}, true, true},
		{[]supply{mains("0"), battery("Not charging")}, true, true},
		{[]supply{mains("0"), {kind: "USB", online: "1"}, battery("Charging")}, true, false},
		{[]supply{battery("Discharging")}, true, true},
		{[]supply{battery("Full")}, true, false},
		{[]supply{{kind: "Battery", scope: "Device", status: "Discharging"}}, false, false}, // the battery of a mouse
		{[]supply{{kind: "UPS", status: "Discharging"}}, false, false},
	} {
		if has, on := fedBy(c.all); has != c.has || on != c.on {
			t.Errorf("%+v: %v %v", c.all, has, on)
		}
	}
	dir := t.TempDir()
	for name, text := range map[string]string{"AC/type": "Mains\n", "AC/online": "0\n", "BAT0/type": "Battery\n", "BAT0/status": "Discharging\n"} {
		if err := os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if has, on := batteryUnder(dir); !has || !on {
		t.Error(has, on)
	}
	if has, on := batteryUnder(filepath.Join(dir, "none")); has || on {
		t.Error(has, on)
	}
	for text, want := range map[string][2]bool{
		"Now drawing from 'AC Power'\n": {false, false},
		"Now drawing from 'AC Power'\n -InternalBattery-0 (id=4325475)\t100%; charged; 0:00 remaining present: true\n":         {true, false},
		"Now drawing from 'Battery Power'\n -InternalBattery-0 (id=4325475)\t87%; discharging; 5:12 remaining present: true\n": {true, true},
	} {
		if has, on := parsePmset(text); has != want[0] || on != want[1] {
			t.Errorf("%q: %v %v", text, has, on)
		}
	}
}
