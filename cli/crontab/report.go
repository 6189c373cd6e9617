package crontab

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/screen"
	"lanjobs/task"
	"lanjobs/task/text/clip"
	"lanjobs/task/text/names"
	"lanjobs/task/text/paste"
)

// report prints what has become of each line, and what to do next.
func (p plan) report(c *command.Call, t *target) error {
	if err := c.Screen.Show(p.answer()); err != nil {
		return err
	}
	for _, it := range p.items {
		for _, note := range it.Notes {
			c.Screen.Warn("lanjobs: line %d: %s", it.Line, note)
		}
	}
	hasNew := slices.ContainsFunc(p.items, func(it *item) bool { return it.Result == created })
	if hasNew && len(p.earlier) > 0 {
		c.Screen.Warn("lanjobs: these schedules were imported earlier, and stay: %s. If a new one replaces one of them: %s",
			strings.Join(p.earlier, ", "), paste.Command("lanjobs schedule rm NAME"))
	}
	if running := p.numbers(func(it *item) bool { return it.Schedule != "" && it.State != paused }); running != "" {
		c.Screen.Warn("lanjobs: the cluster already runs the command of %s. If cron does too, it runs twice. To stop that: %s",
			running, paste.Command("crontab -e"))
	}
	if hasNew {
		p.explainMail(c)
	}
	if c.Opt.DryRun {
		c.Screen.Say("Nothing was imported, because this is a dry run.")
	} else {
		p.explainSwitch(c, t)
	}
	return p.exitStatus()
}

func (p plan) answer() screen.Answer {
	const longestCommand = 50
	a := screen.Answer{Value: screen.List("ImportList", 0, p.items), Empty: "The crontab has no commands.",
		Table: screen.NewTable("LINE", "RESULT", "SCHEDULE", "STATE", "WHEN", "COMMAND")}
	for _, it := range p.items {
		when := strings.TrimSpace(it.Cron + " " + it.Timezone)
		script := clip.End(screen.OneLine(it.from.script), longestCommand)
		a.Table.Add(it.Line, string(it.Result), cmp.Or(it.Schedule, "-"), cmp.Or(it.State, "-"), cmp.Or(when, "-"), cmp.Or(script, "-"))
		if it.hasSchedule() {
			a.Names = append(a.Names, it.Schedule)
		}
	}
	return a
}

// numbers names the lines that meet a condition, as in "lines 3, 5". It returns "" if there is none.
func (p plan) numbers(is func(*item) bool) string {
	found := task.Map(p.where(is), func(it *item) string { return strconv.Itoa(it.Line) })
	switch len(found) {
	case 0:
		return ""
	case 1:
		return "line " + found[0]
	}
	return "lines " + strings.Join(found, ", ")
}

func (p plan) where(is func(*item) bool) []*item {
	return slices.DeleteFunc(slices.Clone(p.items), func(it *item) bool { return !is(it) })
}

// explainMail says what replaces the mail that cron sends.
func (p plan) explainMail(c *command.Call) {
	address := "ADDRESS"
	mailed := p.where(func(it *item) bool { return it.Result == created && it.from.settings["MAILTO"] != "" })
	if len(mailed) > 0 {
		mailTo := mailed[0].from.settings["MAILTO"]
		c.Screen.Warn("lanjobs: MAILTO=%s has no effect. An alert channel replaces it.", names.Quote(mailTo))
		if mailAddress().MatchString(mailTo) {
			address = mailTo
		}
	}
	c.Screen.Say(`
lanjobs does not mail the output of a run. To read it: %s
To get a mail when a run fails:
  %s
`, paste.Command("lanjobs logs SCHEDULE"), paste.Command("lanjobs alerts channel add email %s", "smtps://USER:PASSWORD@SERVER?to="+address))
}

var mailAddress = lazy(`^[\w.-]+@[\w.-]+$`)

// explainSwitch prints the steps from cron to lanjobs. Cron must stop first, or both could start a line.
func (p plan) explainSwitch(c *command.Call, t *target) {
	waits := func(it *item) bool { return it.hasSchedule() && it.State == paused }
	schedules := task.Map(p.where(waits), func(it *item) string { return it.Schedule })
	if len(schedules) == 0 {
		return
	}
	edit := paste.Command("crontab -e")
	if c.Flags.IsSet("user") {
		edit = paste.Command("sudo crontab -u %s -e", t.user)
	}
	c.Screen.Say(`The schedules are paused, and cron still runs the lines. Switch over in this order, so that no line runs twice.
1. Put a # before %s of the crontab:
  %s
2. Start the schedules:
  %s`, p.numbers(waits), edit, c.Reach.WithDataDir(paste.Command("lanjobs schedule resume %s", schedules)))
}
