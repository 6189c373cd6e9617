package wallclock_test

import (
	"testing"
	"time"

	"lanjobs/node/leader/wallclock"
)

func TestTheMedianOfTheClocksCounts(t *testing.T) {
	const day, year = 24 * time.Hour, 365 * 24 * time.Hour
	type ahead = []time.Duration
	right := time.Date(2026, 11, 30, 12, 0, 0, 0, time.UTC)
	era := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	for _, c := range []struct {
		why    string
		own    time.Duration
		others ahead
		last   time.Duration
		want   time.Duration
		guess  bool
	}{
		{"all agree", 0, ahead{time.Second, -time.Second}, 0, 0, false},
		{"the leader's is wrong", day, ahead{0, 0}, 0, 0, false},
		{"a member's is wrong", 0, ahead{day, 0}, -day, 0, false},
		{"the leader's is a little off, and the others are as close as answers can tell", time.Second, ahead{0, 0}, 0, time.Second, false},
		{"two of five are wrong alike", day, ahead{day, 0, 0, 0}, 0, 0, false},
		{"of two, that of the leader was set", day, ahead{0}, 0, 0, false},
		{"of two, that of the member was set", 0, ahead{-time.Hour}, 0, 0, false},
		{"of two after a weekend, one is ahead", 0, ahead{time.Hour}, -2 * day, 0, false},
		{"two against two", time.Hour, ahead{time.Hour, 0, 0}, 0, 0, false},
		{"alone, there is nobody to ask", time.Hour, nil, 0, time.Hour, false},
		{"alone, with an empty battery", -56 * year, nil, -day, -day, true},
		{"alone, in 2099", 73 * year, nil, -day, -day, true},
		{"empty battery, and one other machine", -56 * year, ahead{0}, -day, 0, false},
	} {
		var others []time.Time
		for _, d := range c.others {
			others = append(others, right.Add(d))
		}
		got, sure := wallclock.Median(right.Add(c.own), others, right.Add(c.last), era)
		if !got.Equal(right.Add(c.want)) || sure == c.guess {
			t.Errorf("%s: off by %s, sure %v", c.why, got.Sub(right), sure)
		}
	}
	if got, sure := wallclock.Median(right, nil, time.Time{}, time.Time{}); !got.Equal(right) || !sure {
		t.Errorf("a new cluster begins at %s", got)
	}
	if got, _ := wallclock.Median(time.Unix(60, 0), nil, time.Unix(0, 0), era); !got.Equal(era) {
		t.Errorf("a new cluster without a clock begins at %s", got)
	}
}

// The result is the next call's last time. Go compares two times that both have a monotonic reading by that alone, so a leader whose clock
// was set would find it equal to the last time, and trust it.
func TestTheClusterTimeHasNoMonotonicReading(t *testing.T) {
	own := time.Now()
	for _, others := range [][]time.Time{nil, {own.Round(0)}, {own.Round(0).Add(-time.Hour)}} {
		if now, _ := wallclock.Median(own, others, own.Add(-time.Minute), time.Time{}); now != now.Round(0) {
			t.Errorf("beside %v: %v", others, now)
		}
	}
}
