package crontab

import (
	"cmp"
	"errors"
	"iter"
	"maps"
	"strings"

	"lanjobs/task/policy/schedule"
	"lanjobs/task/text/lazy"
	"lanjobs/task/text/names"
	"lanjobs/task/text/plaintext"
)

// blanks separate the fields of a line.
const blanks = " \t"

// line is a line of a crontab that is neither a comment nor an environment setting.
type line struct {
	number   int
	when     string            // as a cron expression of lanjobs
	script   string            // the text for the shell
	input    string            // its standard input
	settings map[string]string // the environment lines above it
	refusal  error             // why it cannot become a schedule

	writtenTime, writtenCommand string
	// asCronie is set under BusyBox. Version 0.7.0 read the line in this way, so its schedule has these labels.
	asCronie *line
}

var (
	settingLine = lazy.Regexp(`^("[^"=]+"|'[^'=]+'|[^\s="']+)[ \t]*=(.*)$`)
	// closedValue matches a value without a quote at its start, or one that ends where that quote is closed.
	closedValue = lazy.Regexp(`^[ \t]*("[^"]*"[ \t]*|'[^']*'[ \t]*|[^"' \t].*)?$`)
	// commandLine matches the time and the command. In cronie, a - in front only keeps the line out of the system log.
	commandLine = lazy.Regexp(`^-?(@\S+|[\d*~]\S*(?:[ \t]+\S+){4})[ \t]+(\S.*)$`)
)

// parse returns the lines of a crontab.
func (c cron) parse(text string) []*line {
	if c.dialect != busyBox {
		return c.parseLines(plaintext.Lines(text))
	}
	asCronie := map[int]*line{}
	for _, l := range (cron{dialect: cronie}).parse(text) {
		if l.refusal == nil {
			asCronie[l.number] = l
		}
	}
	lines := c.parseLines(continuedLines(text))
	for _, l := range lines {
		l.asCronie = asCronie[l.number]
	}
	return lines
}

func (c cron) parseLines(numbered iter.Seq2[int, string]) (lines []*line) {
	settings := map[string]string{}
	var badSetting error
	for number, written := range numbered {
		written = strings.TrimLeft(written, blanks)
		if written == "" || written[0] == '#' {
			continue
		}
		l := &line{number: number, settings: maps.Clone(settings)}
		setting := settingLine().FindStringSubmatch(written)
		switch {
		case setting != nil && checkPlain(setting[1]) != nil: // no-break spaces make one word of a time and a command
			l.refusal = checkPlain(setting[1])
		case setting != nil && closedValue().MatchString(setting[2]):
			settings[unquote(setting[1])] = c.value(setting[2])
			continue
		case setting != nil:
			l.refusal = errors.New("the value does not end with its closing quote; cron allows nothing after it, not even a comment")
			badSetting = errors.New("an environment line above it is not valid")
		case strings.HasPrefix(written, "export "):
			l.refusal = errors.New("cron does not know export; write NAME=value")
			badSetting = errors.New("an environment line above it is not valid")
		case badSetting != nil:
			l.refusal = badSetting
		default:
			l.refusal = c.parseCommand(l, written)
		}
		lines = append(lines, l)
	}
	return lines
}

// parseCommand fills in the time, script and input of a line.
func (c cron) parseCommand(l *line, written string) (err error) {
	if why := names.Unfit(written); why != "" {
		return errors.New("the line " + why)
	}
	found := commandLine().FindStringSubmatch(written)
	if found == nil {
		return cmp.Or(checkPlain(written), errors.New("this is neither NAME=value, nor five time fields and a command, as in: 0 3 * * * backup.sh"))
	}
	when, command := found[1], found[2]
	if err := checkPlain(when); err != nil {
		return err
	}
	l.writtenTime, l.writtenCommand = when, command
	if c.dialect == cronie {
		command = strings.TrimPrefix(command, "-n ") // mail only after a failure, as alerts do
	}
	l.script, l.input = c.split(command)
	switch {
	case when == "@reboot":
		return errors.New("a schedule cannot run at boot (@reboot); leave the line in the crontab, or make it a service of this machine")
	case strings.HasPrefix(command, "@AppleNotOnBattery"):
		return errors.New("a schedule cannot depend on the battery (@AppleNotOnBattery); leave the line in the crontab, or remove that word")
	case strings.HasPrefix(command, "*"):
		return errors.New("the line has more than five time fields; cron has no seconds and no years")
	case strings.Trim(l.script, blanks) == "":
		return errors.New("the line has no command before its %")
	}
	if c.dialect == busyBox {
		l.when, err = schedule.FromBusyBox(when)
	} else {
		l.when, err = schedule.FromCrontab(when)
	}
	return err
}

// checkPlain refuses a text with a character that only looks like one that cron knows.
func checkPlain(text string) error {
	if found, _ := names.Lookalike(text); found != "" {
		return errors.New("the line has " + found + ", as text from a web page does; type that part again")
	}
	return nil
}
