package yield

import (
	"slices"
	"strings"
	"testing"
	"time"
	_ "time/tzdata"

	"lanjobs/task"
	"lanjobs/task/text/paste"
)

// machine is a Watch with a clock, in Berlin.
type machine struct {
	Watch
	now Now
}

func machineAt(t *testing.T, stamp string, rules task.YieldRules) *machine {
	t.Helper()
	berlin, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	wall, err := time.ParseInLocation("2006-01-02 15:04", stamp, berlin)
	if err != nil {
		t.Fatal(err)
	}
	m := &machine{now: Now{wall, task.Boot(time.Hour)}}
	m.Follow(task.YieldOrder{Version: 1, Rules: rules}, 0, m.now)
	return m
}

// see lets time pass in which the machine always sees the same, and reports whether it then yields.
func (m *machine) see(d time.Duration, load float64, programs ...string) bool {
	for ; d > 0; d -= Every {
		m.now = Now{m.now.Wall.Add(Every), m.now.Boot.Add(Every)}
		m.Saw(Sight{Programs: programs, Load: load, Over: Every}, m.now)
	}
	return len(m.Causes(m.now)) > 0
}

func (m *machine) resume() {
	order := m.order
	order.Resumed = m.Causes(m.now)
	m.Follow(order, 0, m.now)
}

func TestHours(t *testing.T) {
	for _, c := range []struct{ hours, at, until string }{ // 2026-03-23 is a Monday, and clocks go forward on the 29th
		{"mon-fri 08:00-18:00", "2026-03-23 07:59", ""},
		{"mon-fri 08:00-18:00", "2026-03-23 08:00", "Mon 18:00 CET"},
		{"mon-fri 08:00-18:00", "2026-03-23 18:00", ""},
		{"mon-fri 08:00-18:00", "2026-03-28 12:00", ""},
		{"22:00-06:00", "2026-03-23 05:59", "Mon 06:00 CET"},
		{"22:00-06:00", "2026-03-28 23:00", "Sun 06:00 CEST"},
		{"01:00-02:30", "2026-03-29 01:30", "Sun 03:00 CEST"},
		{"fri 22:00-06:00", "2026-03-27 05:00", ""},
		{"fri 22:00-06:00", "2026-03-28 05:00", "Sat 06:00 CET"},
		{"sat", "2026-03-28 00:00", "Sun 00:00 CET"},
		{"fri-mon", "2026-03-28 12:00", "Tue 00:00 CEST"},
		{"sat;fri 18:00-24:00;sun", "2026-03-27 19:00", "Mon 00:00 CEST"},
		{" Monday, Wed  8:00 – 12:00, 13:00-17:30", "2026-03-25 13:00", "Wed 17:30 CET"},
	} {
		rules := task.YieldRules{Hours: strings.Split(c.hours, ";")}
		m, until := machineAt(t, c.at, rules), ""
		if last, ok := task.LastToEnd(m.Causes(m.now)); ok {
			until = EndOf(last).Format("Mon 15:04 MST")
		}
		if err := Check(rules, "pc"); err != nil || until != c.until {
			t.Errorf("%q at %s: until %q, want %q; %v", c.hours, c.at, until, c.until, err)
		}
	}
}

func TestBadRules(t *testing.T) {
	refused := func(r task.YieldRules, want string) {
		t.Helper()
		if err := Check(r, "pc"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%+v: %v", r, err)
		}
	}
	for _, hours := range []string{"8-18", "", "mo", "mon-", "08:00", "08:00-08:00", "24:00-06:00", "08:00-24:01", "08:60-09:00", "08:00-18:00 mon", "8am-6pm", "mon-wed-fri"} {
		refused(task.YieldRules{Hours: []string{hours}}, `write "mon-fri 08:00-18:00", 22:00-06:00 or sat`)
	}
	for _, hours := range [][]string{{"mon-sun"}, {"00:00-24:00"}, {"06:00-18:00", "18:00-06:00"}} {
		refused(task.YieldRules{Hours: hours}, "pc would never work. For that: "+paste.Command("lanjobs node drain pc"))
	}
	for name, want := range map[string]string{"": "not the name", ".exe": "not the name", `C:\obs64.exe`: "path", "obs*": "patterns", "a\x1bb": "one line", strings.Repeat("x", 101): "100 bytes"} {
		refused(task.YieldRules{Programs: []string{name}}, want)
	}
	refused(task.YieldRules{Programs: slices.Repeat([]string{"a"}, 51)}, "at most 50")
}

func TestNamesOfPrograms(t *testing.T) {
	for _, c := range []struct {
		process, program string
		is               bool
	}{
		{"obs64.exe", "obs64", true}, {"obs64", "OBS64.EXE", true}, {"Blender", "blender.app", true}, {"blender-helper", "blender", false}, {"obs", "obs64", false},
		{"Bu\u0308cher", "b\u00fccher", true}, {"gr\u00f6\u00dfenrechner", "Gro\u0308\u00dfenrechner", true}, {"bu\u0308cherverwalt", "b\u00fccherverwaltung", true},
		{"Cyberpunk2077.e", "cyberpunk2077", true}, {"simplescreenrec", "simplescreenrecorder", true}, {"simplescreenrec", "simple", false},
	} {
		if isProgram(c.process, c.program) != c.is {
			t.Errorf("%+v", c)
		}
	}
}

func TestLoadMustLastAndLingers(t *testing.T) {
	m := machineAt(t, "2026-03-23 12:00", task.YieldRules{Load: 30})
	got := []bool{m.see(10*time.Second, 90), m.see(Every, 29), m.see(10*time.Second, 30), m.see(Every, 30),
		m.see(Linger-Every, 0), m.see(Every, 90), m.see(Every, 0)}
	if want := []bool{false, false, false, true, true, true, false}; !slices.Equal(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
}

func TestResumeLastsUntilTheRuleBeginsAgain(t *testing.T) {
	m := machineAt(t, "2026-03-23 12:00", task.YieldRules{Hours: []string{"08:00-18:00"}, Programs: []string{"game"}})
	m.see(Every, 0, "game")
	m.resume()
	got := []bool{m.see(time.Hour, 0, "game"), m.see(Every, 0), m.see(Every, 0, "game"), m.see(18*time.Hour, 0), m.see(time.Hour, 0)}
	if want := []bool{false, false, true, false, true}; !slices.Equal(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
}

func TestRestartKeepsLoadAndResume(t *testing.T) {
	m := machineAt(t, "2026-03-23 12:00", task.YieldRules{Load: 30})
	restart := func() {
		order, periods := m.order, m.BusyPeriods()
		m.Watch = Watch{}
		m.Follow(order, 0, m.now)
		m.Recall(periods, m.now)
	}
	m.see(time.Minute, 50)
	if restart(); !m.see(Every, 50) {
		t.Error("the machine works after a restart, although the load lasts")
	}
	m.resume()
	if restart(); m.see(time.Minute, 50) {
		t.Error("a restart has ended the resume")
	}
}

func TestForIgnoresTheMachinesDate(t *testing.T) {
	m := machineAt(t, "2026-03-23 12:00", task.YieldRules{})
	m.Follow(task.YieldOrder{Version: 2, Until: 1}, task.Hour, m.now)
	if !m.see(time.Hour-Every, 0) || m.see(Every, 0) {
		t.Error("the machine did not yield for one hour")
	}
	if _, checks := m.Next(m.now); checks {
		t.Error("it goes on checking without rules")
	}
}

func TestChoose(t *testing.T) {
	const grace = 30 * task.Second
	for name, c := range map[string]struct {
		task  Task
		rule  task.YieldRule
		do    task.OnYield
		grace task.Millis
	}{
		"young":                     {Task{Ran: Young - 1}, task.YieldHours, task.OnYieldRelease, grace},
		"young, owner waits":        {Task{Ran: Young - 1}, task.YieldFor, task.OnYieldRelease, hurry},
		"checkpoint, owner waits":   {Task{Resumes: true}, task.YieldFor, task.OnYieldRelease, hurry},
		"long":                      {Task{Ran: Young}, task.YieldFor, task.OnYieldFreeze, grace},
		"long with a checkpoint":    {Task{Ran: Young, Resumes: true}, task.YieldLoad, task.OnYieldRelease, grace},
		"long with a card":          {Task{Ran: Young, HoldsGPU: true}, task.YieldFor, task.OnYieldRelease, hurry},
		"starts once":               {Task{StartsOnce: true, Resumes: true, HoldsGPU: true}, task.YieldFor, task.OnYieldFreeze, grace},
		"starts once, with release": {Task{StartsOnce: true, OnYield: task.OnYieldRelease}, task.YieldFor, task.OnYieldRelease, grace},
		"asks for release":          {Task{OnYield: task.OnYieldRelease, Ran: Young}, task.YieldFor, task.OnYieldRelease, grace},
		"asks for freeze":           {Task{OnYield: task.OnYieldFreeze, Resumes: true, HoldsGPU: true}, task.YieldLoad, task.OnYieldFreeze, grace},
		"asks to finish":            {Task{OnYield: task.OnYieldFinish}, task.YieldFor, task.OnYieldFinish, 0},
		"frozen without an end":     {Task{OnYield: task.OnYieldFreeze, Frozen: MaxFrozen}, task.YieldProgram, task.OnYieldRelease, grace},
		"frozen over a long Sunday": {Task{Ran: Young, Frozen: MaxFrozen}, task.YieldHours, task.OnYieldFreeze, grace},
	} {
		c.task.StopGrace = grace
		if do, grace := Choose(c.task, []task.YieldCause{{Rule: c.rule}}); do != c.do || grace != c.grace {
			t.Errorf("%s: %s with a grace of %d ms", name, do, grace)
		}
	}
}
