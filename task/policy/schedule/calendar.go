package schedule

import (
	"strings"
	"time"

	"lanjobs/task"
)

// Occurrence is one time at which a schedule runs. The zero Occurrence means "none".
type Occurrence struct {
	// Nominal is the name of the scheduled run, such as 2026-10-25T02:30[Europe/Berlin]. It is unique within the schedule and the
	// same on every machine, which ensures that each run starts only once.
	Nominal string `json:"nominal"`
	// Planned is the time of the run without jitter. Tasks get it as LANJOBS_SCHEDULED_FOR. It increases from run to run.
	Planned time.Time `json:"planned"`
	// Due is when the run starts: Planned plus jitter. It is always before the next run's planned time.
	Due time.Time `json:"due"`
}

// Calendar computes the run times of a schedule. It is immutable and safe for concurrent use. Searches look at most nine years ahead or
// back.
type Calendar struct {
	compiled
	spec  Spec
	id    string
	start time.Time
}

// The earliest and latest possible times of a scheduled run, in Unix seconds. With four-digit years, the names of runs sort by
// time.
const (
	minWall = 0            // the year 1970
	maxWall = 253000000000 // the year 9987
)

// Compile returns the Calendar of a stored schedule with the given id and creation time. Runs of cron and every begin after start. The error
// is a *task.Problem. If spec has passed Check, the only possible error is a time zone that this machine does not know.
func Compile(spec Spec, id string, start time.Time) (*Calendar, error) {
	c := &Calendar{compiled: compile(&spec), spec: spec, id: id, start: start.Truncate(time.Second)}
	if c.zone == nil { // the machine lacks the zone, so the error blames no key
		_, message, _ := loadZone(spec.Timezone)
		c.diags[0].Message = message
	}
	if len(c.diags) > 0 {
		first := c.diags[0]
		p := task.NewProblem(task.ErrInvalid, first.Message, first.Suggestion)
		p.Diagnostics = c.diags
		return nil, p
	}
	return c, nil
}

func (c *Calendar) Zone() *time.Location { return c.zone }

// Next returns the first scheduled run that is due after the given time, or false if there is none.
func (c *Calendar) Next(after time.Time) (Occurrence, bool) {
	if c.spec.Jitter > 0 {
		if o, ok := c.back(after); ok {
			o = c.delayed(o)
			if o.Due.After(after) {
				return o, true
			}
		}
	}
	return c.nextDelayed(after)
}

// Prev returns the last scheduled run that is due at or before upTo.
func (c *Calendar) Prev(upTo time.Time) (Occurrence, bool) {
	o, ok := c.back(upTo)
	if !ok {
		return Occurrence{}, false
	}
	o = c.delayed(o)
	if o.Due.After(upTo) {
		return c.Before(o)
	}
	return o, true
}

// Between returns the scheduled runs that are due in the interval (after, until], in order. It returns at most min(limit,
// MaxCount).
func (c *Calendar) Between(after, until time.Time, limit int) []Occurrence {
	var out []Occurrence
	o, ok := c.Next(after)
	for ok && !o.Due.After(until) && len(out) < min(limit, MaxCount) {
		out = append(out, o)
		o, ok = c.nextDelayed(o.Planned)
	}
	return out
}

// Before returns the scheduled run that precedes o.
func (c *Calendar) Before(o Occurrence) (Occurrence, bool) {
	o, ok := c.back(o.Planned.Add(-time.Millisecond)) // times are whole milliseconds
	if !ok {
		return Occurrence{}, false
	}
	return c.delayed(o), true
}

// Done reports whether the run planned for a time has already fired, which can happen after the clock was set back. It also returns the
// inclusive period around that time in which all runs have fired.
type Done func(planned time.Time) (from, to time.Time, done bool)

// Upcoming returns the first scheduled run after last that has not fired yet, according to done.
func (c *Calendar) Upcoming(last Occurrence, done Done) (Occurrence, bool) {
	o, ok := c.Follow(last)
	for done != nil && ok {
		_, to, yes := done(o.Planned)
		if !yes {
			break
		}
		o, ok = c.Follow(Occurrence{Planned: to})
	}
	return o, ok
}

// Follow returns the scheduled run that comes after last, even if it is in the past, or false if there is none. If last is zero,
// it returns the schedule's first run. It uses last.Planned and, if set, last.Nominal; it ignores last.Due.
func (c *Calendar) Follow(last Occurrence) (Occurrence, bool) {
	o, ok := c.ahead(last.Planned)
	// The loop is bounded: each round advances at least one minute, and no time zone shifts by more than maxShift.
	for range 2 * maxShift / 60 {
		if !ok {
			break
		}
		if c.follows(o, last) {
			return c.delayed(o), true
		}
		o, ok = c.ahead(o.Planned)
	}
	return Occurrence{}, false
}

// follows reports whether o comes after last, both in absolute and in local time. The two can disagree if an earlier leader had different
// time zone data. Checking both keeps one local time from firing twice.
func (c *Calendar) follows(o, last Occurrence) bool {
	if !o.Planned.After(last.Planned) {
		return false
	}
	if last.Nominal == "" {
		return true
	}
	if c.kind != kindCron || !c.cron.once() {
		return true
	}
	local, zone, _ := strings.Cut(o.Nominal, "[")
	lastLocal, lastZone, _ := strings.Cut(last.Nominal, "[")
	return zone != lastZone || len(local) != len(lastLocal) || local > lastLocal // run names differ in length only after the schedule was edited
}

func (c *Calendar) nextDelayed(after time.Time) (Occurrence, bool) {
	o, ok := c.ahead(after)
	if !ok {
		return Occurrence{}, false
	}
	return c.delayed(o), true
}

// ahead returns the first run that is planned after the given time. It ignores jitter.
func (c *Calendar) ahead(after time.Time) (Occurrence, bool) {
	if c.kind == kindAt {
		return c.oneOff(), c.at.After(after)
	}
	if c.kind == kindAfter {
		return Occurrence{}, false
	}
	if after.Before(c.start) {
		after = c.start
	}
	if s := after.Unix(); s < minWall {
		after = time.Unix(minWall, 0)
	} else if s >= maxWall {
		return Occurrence{}, false
	}
	if c.kind == kindEvery {
		o := c.turn(c.turns(after) + 1)
		return o, o.Planned.Unix() < maxWall
	}
	moment, l, ok := nextCron(&c.cron, c.zone, after.Unix()+1)
	if !ok || moment >= maxWall {
		return Occurrence{}, false
	}
	return c.named(moment, l), true
}

// back returns the last run that is planned at or before upTo. It ignores jitter.
func (c *Calendar) back(upTo time.Time) (Occurrence, bool) {
	if c.kind == kindAt {
		return c.oneOff(), !c.at.After(upTo)
	}
	if upTo.Unix() >= maxWall {
		upTo = time.Unix(maxWall-1, 999999999)
	}
	if c.kind == kindAfter || !upTo.After(c.start) || upTo.Unix() < minWall {
		return Occurrence{}, false
	}
	if c.kind == kindEvery {
		n := c.turns(upTo)
		return c.turn(n), n > 0
	}
	moment, l, ok := prevCron(&c.cron, c.zone, upTo.Unix())
	if !ok || moment <= c.start.Unix() || moment < minWall {
		return Occurrence{}, false
	}
	return c.named(moment, l), true
}

func (c *Calendar) oneOff() Occurrence {
	return Occurrence{Nominal: c.nominal, Planned: c.at}
}

// turns returns how many whole intervals of an `every` schedule have passed between the schedule's start and t.
func (c *Calendar) turns(t time.Time) int64 {
	return floorDiv(t.UnixMilli()-c.start.UnixMilli(), int64(c.spec.Every))
}

func (c *Calendar) turn(n int64) Occurrence {
	t := time.UnixMilli(c.start.UnixMilli() + n*int64(c.spec.Every)).UTC()
	return Occurrence{Nominal: t.Format("2006-01-02T15:04:05.999Z07:00"), Planned: t}
}

// named builds the Occurrence, including its unique name, for a run at a Unix time. l is the run's local time.
func (c *Calendar) named(moment int64, l label) Occurrence {
	t := time.Unix(moment, 0).In(c.zone)
	if c.cron.once() {
		return Occurrence{Nominal: nominalOf(l, c.zone), Planned: t}
	}
	return Occurrence{Nominal: l.String() + t.Format("-07:00") + "[" + c.zone.String() + "]", Planned: t}
}
