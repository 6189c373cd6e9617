package power

import (
	"slices"
	"testing"

	"lanjobs/task/system/reading"
)

func TestMacKnowsADarkWakeByItsCapabilities(t *testing.T) {
	const state = "\nCurrent Power State: 4\n"
	for _, c := range []struct {
		printed     string
		dark, fails bool
	}{
		{printed: "Current System Capabilities are: CPU Graphics Audio Network " + state},
		{printed: "Current System Capabilities are: CPU Network " + state, dark: true},
		{printed: "Current System Capabilities are: None" + state, fails: true},
		{printed: "Internal error: Failed to get IOPMrootDomain properties\n", fails: true},
	} {
		dark, err := macDarkWakes{macWith(map[string]string{"pmset -g systemstate": c.printed}, new([]string))}.Dark()
		doctorKnows := slices.ContainsFunc(reading.Process.Failures(), func(f reading.Failure) bool { return f.Name == "the test for a dark wake" })
		if dark != c.dark || (err != nil) != c.fails || doctorKnows != c.fails {
			t.Errorf("%q: dark %v, %v; the doctor knows of a failure: %v", c.printed, dark, err, doctorKnows)
		}
	}
}
