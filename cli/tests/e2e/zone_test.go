//go:build e2e && linux

package e2e

import (
	"bytes"
	bits "encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"lanjobs/cli/tests/harness"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/systemtest/tier"
)

// zoneFile returns a time zone whose clocks show 02:00 at a given moment and are changed by some seconds right then, in the format of RFC
// 8536.
func zoneFile(at time.Time, change int32) []byte {
	day := int32(at.Unix() % 86_400)
	before := 2*3600 - day // the UTC offset at which the local time is 02:00
	if before < -12*3600 {
		before += 86_400
	}
	var b bytes.Buffer
	b.WriteString("TZif" + strings.Repeat("\x00", 16))
	for _, v := range []any{[6]uint32{0, 0, 0, 1, 2, 8}, int32(at.Unix()), byte(1), // the header's counts, then one transition to the second time type
		before, byte(0), byte(0), before + change, byte(1), byte(4)} {
		_ = bits.Write(&b, bits.BigEndian, v) // writing to a buffer cannot fail
	}
	b.WriteString("BEF\x00AFT\x00")
	return b.Bytes()
}

// TestProcClocksChange: nodes run in time zones whose clocks change. A run in the skipped hour starts right after it, and a run of every
// minute is not affected.
func TestProcClocksChange(t *testing.T) {
	tier.Long(t) // other steps of CI check the same
	t.Parallel()
	l := harness.NewLab(t)
	zones := filepath.Join(l.Dir, "zones", "Made")
	if err := os.MkdirAll(zones, 0o755); err != nil {
		t.Fatal(err)
	}
	n := l.Add("a", fmt.Sprintf("127.0.0.1:%d", l.Port))
	n.Wrap = []string{"env", "ZONEINFO=" + filepath.Dir(zones)}
	l.Start()
	change := time.Now().Add(20 * time.Second).Truncate(time.Minute).Add(time.Minute) // leave enough time to create the schedules
	for name, seconds := range map[string]int32{"Skipping": 3600, "Doubling": -3600} {
		if err := os.WriteFile(filepath.Join(zones, name), zoneFile(change, seconds), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for name, when := range map[string]string{"skipped": `{cron: "30 2 * * *", timezone: Made/Skipping}`, "doubled": `{cron: "0 1 * * *", timezone: Made/Doubling}`,
		"minutes": `{cron: "* * * * *", timezone: Made/Doubling}`} {
		file := l.JobFile(name, "name: "+name+"\nschedule: "+when+"\nrun: 'true'\n")
		if out, code := l.Command(append(n.Wrap, "LANJOBS_DATA_DIR="+n.Dir, l.Exe, "submit", file)...); code != 0 {
			t.Fatal(out)
		}
	}
	l.WaitFor(time.Until(change)+90*time.Second, "the minute after the change has run", func() bool {
		return len(firedAt(l, n, "minutes", change.Add(time.Minute))) > 0
	})
	for name, want := range map[string]int{"skipped": 1, "minutes": 1, "doubled": 0} {
		if got := firedAt(l, n, name, change); len(got) != want {
			t.Errorf("%s: %d runs for the moment of the change, want %d", name, len(got), want)
		}
	}
}

// firedAt returns the runs of a schedule that were planned for a moment.
func firedAt(l *harness.Lab, n *harness.Member, schedule string, at time.Time) (out []apitype.RunView) {
	var v apitype.ScheduleView
	if l.Ask(n, &v, "schedule", "show", schedule) {
		for _, r := range v.Runs {
			if r.ScheduledFor != nil && r.ScheduledFor.Equal(at) {
				out = append(out, r)
			}
		}
	}
	return out
}
