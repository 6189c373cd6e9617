package schedule

import (
	"cmp"
	"fmt"
	"math/bits"
	"slices"
	"strconv"
	"strings"

	"lanjobs/task"
)

// cron is a parsed cron expression. Each field is a set of values, one bit for each value.
type cron struct {
	minute, hour, dom, month, weekday uint64
	weeks                             weeks
	// both means that a day must match dom and weekday, as in 13 * +fri. Otherwise either counts.
	both bool
	// rhythm means that the minutes are written as * or */n: the user wants a run every n minutes, not at certain minutes of the hour.
	rhythm bool
}

var (
	allHours    = fields[1].all()
	allDays     = fields[2].all()
	allMonths   = fields[3].all()
	allWeekdays = fields[4].all()
)

// everyHour reports whether the schedule runs in every hour. Such a schedule does not catch up on runs that a daylight saving change skips.
func (c *cron) everyHour() bool { return c.hour == allHours }

// once reports whether the schedule fires only once at a local time that repeats when daylight saving time ends.
func (c *cron) once() bool { return c.hour != allHours && !c.rhythm }

// bothDays is the prefix of a weekday field that must match together with the day of the month.
const bothDays = "+"

// onEitherDay reports whether the schedule runs on days that match only one of the two day fields.
func (c *cron) onEitherDay() bool { return c.dom != allDays && c.weekday != allWeekdays && !c.both }

var macros = []struct{ name, fields string }{
	{"@hourly", "0 * * * *"}, {"@daily", "0 0 * * *"}, {"@midnight", "0 0 * * *"}, {"@weekly", "0 0 * * 0"},
	{"@monthly", "0 0 1 * *"}, {"@yearly", "0 0 1 1 *"}, {"@annually", "0 0 1 1 *"},
}

// parseCron parses a cron expression and reports all its errors. The result is valid only if there are none.
func parseCron(text string, say func(message, suggestion string)) cron {
	if len(text) > MaxExpression {
		say(fmt.Sprintf("it is longer than %d bytes", MaxExpression), "ranges and steps are shorter than lists: 0-30/5")
		return cron{}
	}
	if explainForeign(text, say) {
		return cron{}
	}
	text, ok := expandMacro(strings.TrimSpace(text), say)
	if !ok {
		return cron{}
	}
	parts := strings.Fields(text)
	if len(parts) != len(fields) {
		say(countFields(parts))
		return cron{}
	}
	if strings.Contains(text, "?") {
		say("the character ? is not supported", fiveFieldsAdvice)
		return cron{}
	}
	return parseFields(parts, say)
}

// fiveFieldsAdvice is for an expression of Quartz or Spring. Whoever cuts off its end instead of its seconds gets a valid expression with
// other times, and so does whoever keeps its numbers of weekdays.
const fiveFieldsAdvice = "write the five fields from the minute to the weekday: leave out the seconds, which other tools put first, " +
	"and any year, user or command; " +
	`write * for ?, and write weekdays as names, as in "30 9 * * mon-fri"`

// ignoreError stands in for say where another caller reports the errors.
func ignoreError(message, suggestion string) {}

// parseFields parses the five fields of a cron expression, and reports each error to say.
func parseFields(parts []string, say func(message, suggestion string)) cron {
	var both bool
	parts[4], both = strings.CutPrefix(parts[4], bothDays)
	var weeks weeks
	if written := parts[4]; strings.Contains(written, "#") {
		var ok bool
		weeks, parts[4], ok = parseWeeks(written, say)
		if !ok {
			return cron{}
		}
		if parts[2] != "*" {
			say(fmt.Sprintf("weekday %q already selects a day of the month, so it cannot be combined with day %q", written, parts[2]), "write * for the day of the month")
			return cron{}
		}
	}
	var sets [5]uint64
	var rhythms [5]bool
	for i := range fields {
		sets[i], rhythms[i] = fields[i].parse(parts[i], say)
	}
	return cron{minute: sets[0], hour: sets[1], dom: sets[2], month: sets[3], weekday: sets[4], weeks: weeks, both: both, rhythm: rhythms[0]}
}

// expandMacro replaces macros such as @daily by five cron fields. Syntax of other schedulers, such as TZ= and @reboot, is an error.
func expandMacro(text string, say func(message, suggestion string)) (string, bool) {
	upper := strings.ToUpper(text)
	if strings.HasPrefix(upper, "TZ=") || strings.HasPrefix(upper, "CRON_TZ=") {
		_, zone, _ := strings.Cut(text, "=")
		zone, rest, _ := strings.Cut(zone, " ")
		suggestion := "write timezone: " + cmp.Or(zone, "Europe/Berlin")
		rest = strings.TrimSpace(rest)
		if rest != "" {
			suggestion += fmt.Sprintf("  and  cron: %q", rest)
		}
		say("the expression cannot contain a time zone", suggestion)
		return "", false
	}
	if !strings.HasPrefix(text, "@") {
		return text, true
	}
	word, rest, _ := strings.Cut(upper, " ")
	for _, m := range macros {
		if strings.EqualFold(m.name, text) {
			return m.fields, true
		}
	}
	switch word {
	case "@EVERY":
		example := strings.ToLower(strings.TrimSpace(rest))
		if example == "" || example[0] < '1' || example[0] > '9' {
			example = "5m"
		}
		say("@every is not a cron expression", "write  every: "+example+"  instead of cron")
	case "@REBOOT":
		say("@reboot is not supported: a cluster does not restart with one of its machines", "start the job from the machine's own service manager")
	default:
		say(fmt.Sprintf("%q is not known", text), "one of @hourly, @daily, @weekly, @monthly, @yearly")
	}
	return "", false
}

// countFields returns the error message for a cron expression that does not have five fields. Extra fields are never ignored.
func countFields(parts []string) (message, suggestion string) {
	const five = "minute, hour, day of month, month, weekday"
	switch n := len(parts); {
	case n == 0:
		return "it is empty", `as in "0 3 * * *" for 03:00 on every day`
	case n < 5:
		return fmt.Sprintf("the cron expression has %d of 5 fields (%s)", n, five), suggestCompleted(parts)
	default:
		return fmt.Sprintf("the cron expression has %d fields, not 5 (%s)", n, five), fiveFieldsAdvice
	}
}

// suggestCompleted fills up an expression that has too few fields. Words such as "5 min" get examples instead, because no * makes them valid.
func suggestCompleted(parts []string) string {
	completed := strings.Join(parts, " ") + strings.Repeat(" *", len(fields)-len(parts))
	isValid := true
	parseFields(strings.Fields(completed), func(_, _ string) { isValid = false })
	if !isValid {
		return `as in "0 9 * * mon" for 09:00 on Mondays; an interval has no space, as in 5m`
	}
	return fmt.Sprintf("write * for any: %q", completed)
}

// String returns an equivalent cron expression in canonical form.
func (c *cron) String() string {
	weekday := fields[4].format(c.weekday, false)
	if !c.weeks.isZero() {
		weekday = c.weeks.String()
	}
	if c.both {
		weekday = bothDays + weekday
	}
	return fields[0].format(c.minute, c.rhythm) + " " + fields[1].format(c.hour, false) + " " + fields[2].format(c.dom, false) + " " +
		fields[3].format(c.month, false) + " " + weekday
}

type field struct {
	name      string
	low, high int
	top       int      // highest value that is accepted; 7 for weekdays
	names     []string // names for the values, starting with the lowest
	wrap      int      // 7 for weekdays, where a range can end on Sunday (fri-sun); else 0
	unit      string   // of a duration that counts this field's values; "" for months and weekdays
}

var fields = [5]field{
	{name: "minute", high: 59, top: 59, unit: "m"},
	{name: "hour", high: 23, top: 23, unit: "h"},
	{name: "day of month", low: 1, high: 31, top: 31, unit: "d"},
	{name: "month", low: 1, high: 12, top: 12, names: []string{"jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"}},
	{name: "weekday", high: 6, top: 7, names: []string{"sun", "mon", "tue", "wed", "thu", "fri", "sat"}, wrap: 7},
}

// all returns the bit set of all values that the cron field allows.
func (f *field) all() uint64 { return span(f.low, f.high, 1) }

func span(low, high, step int) uint64 {
	var set uint64
	for v := low; v <= high; v += step {
		set |= 1 << v
	}
	return set
}

// members returns the values of a bit set in ascending order.
func members(set uint64) (values []int) {
	for ; set != 0; set &= set - 1 {
		values = append(values, bits.TrailingZeros64(set))
	}
	return values
}

// parse returns the values of a cron field as a bit set. rhythm is true if the field is written as * or */n, or has all values.
func (f *field) parse(text string, say func(message, suggestion string)) (set uint64, rhythm bool) {
	items := strings.Split(text, ",")
	for _, item := range items {
		if item != "" {
			set |= f.item(item, say)
		}
	}
	if slices.Contains(items, "") {
		say(fmt.Sprintf("%s %q has a comma without a value on one side", f.name, text), "remove the comma")
	}
	if f.wrap != 0 && set>>f.wrap&1 != 0 {
		set = set&^(1<<f.wrap) | 1
	}
	return set, set == f.all() || len(items) == 1 && strings.HasPrefix(text, "*")
}

func (f *field) item(item string, say func(message, suggestion string)) uint64 {
	if f.sign(item, say) {
		return 0
	}
	body, stepText, hasStep := strings.Cut(item, "/")
	first, last, isRange := strings.Cut(body, "-")
	low, high := f.low, f.high
	if body != "*" {
		var ok bool
		if low, ok = f.value(first, item, say); !ok {
			return 0
		}
		high = low
		if isRange {
			if high, ok = f.value(last, item, say); !ok {
				return 0
			}
			if high == 0 && low > 0 && f.wrap != 0 {
				high = f.wrap // a range that ends on Sunday, such as fri-sun
			} else if low == f.wrap && high < low {
				low = 0 // a weekday range that starts with Sunday written as 7, such as 7-2
			}
		}
	}
	if high < low {
		say(fmt.Sprintf("%s %q ends before it starts", f.name, item), fmt.Sprintf("write %d-%d,%d-%d", low, f.high, f.low, high))
		return 0
	}
	if !hasStep {
		return span(low, high, 1)
	}
	if body != "*" && !isRange {
		say(fmt.Sprintf("%s %q has a step but no range", f.name, item), fmt.Sprintf("write %s-%d/%s", body, f.high, stepText))
		return 0
	}
	step, ok := number(stepText)
	switch {
	case !ok || step == 0:
		say(fmt.Sprintf("%s %q: the step %q is not a number of at least 1", f.name, item, stepText), "as in */5")
		return 0
	case step > high-low:
		suggestion := fmt.Sprintf("write %d", low)
		if high > low {
			suggestion += fmt.Sprintf(", or a step up to %d", high-low)
		}
		isInterval := body == "*" && f.unit != "" && step > high-low+1
		if isInterval {
			suggestion = "cron cannot repeat at that interval. " + f.intervalAdvice(step)
		}
		say(fmt.Sprintf("%s %q: the step is longer than its range, so only %d would match", f.name, item, low), suggestion)
		return 0
	}
	return span(low, high, step)
}

// intervalAdvice names the interval that the author of */step has probably meant.
func (f *field) intervalAdvice(step int) string {
	return fmt.Sprintf("Write %d%s in place of the whole expression; in a job file: every: %[1]d%[2]s", step, f.unit)
}

// sign rejects special characters in a cron field that only other schedulers support.
func (f *field) sign(item string, say func(message, suggestion string)) bool {
	upper := strings.ToUpper(item)
	digits := strings.Trim(upper, "0123456789")
	switch {
	case strings.Contains(item, "#"):
		say(fmt.Sprintf("%s %q: the character # is allowed only for a weekday", f.name, item), "as in mon#1 for the first Monday of a month")
	case digits == "L" || digits == "LW" || strings.HasPrefix(upper, "L-"):
		say(fmt.Sprintf("%s %q: the character L (last) is not supported", f.name, item),
			"run on each day that may be the last one, such as 28-31 or every fri, and let the script look at the date")
	case digits == "W":
		say(fmt.Sprintf("%s %q: the character W (nearest working day) is not supported", f.name, item),
			"run on mon-fri and let the script look at the date")
	case upper == "H" || strings.HasPrefix(upper, "H/") || strings.HasPrefix(upper, "H("):
		say(fmt.Sprintf("%s %q: the character H (spread the load) is not supported", f.name, item), "write a number and add  jitter: 10m")
	default:
		return false
	}
	return true
}

func (f *field) value(text, item string, say func(message, suggestion string)) (int, bool) {
	for i, name := range f.names {
		if strings.EqualFold(text, name) {
			return f.low + i, true
		}
	}
	where := f.name
	if text != item {
		where = fmt.Sprintf("%s %q:", f.name, item)
	}
	n, ok := number(text)
	if ok && n >= f.low && n <= f.top {
		return n, true
	}
	known := fmt.Sprintf("numbers from %d to %d", f.low, f.top)
	if f.names != nil {
		known += fmt.Sprintf(" or %s … %s", f.names[0], f.names[len(f.names)-1])
		for _, name := range f.names {
			if len(text) > 3 && strings.EqualFold(text[:3], name) {
				known = "write " + name
			}
		}
	}
	if ok {
		say(fmt.Sprintf("%s %s is outside the range %d to %d", where, text, f.low, f.top), f.instead(n))
	} else {
		say(fmt.Sprintf("%s %q is not valid", where, text), known)
	}
	return 0, false
}

// instead returns a suggestion for a number that is out of range, or "".
func (f *field) instead(n int) string {
	if n == f.top+1 && f.low == 0 && f.wrap == 0 {
		return "write 0" // the user wrote minute 60 or hour 24
	}
	return ""
}

// number parses a decimal number of up to four digits. It accepts 05, but not 010, which is octal in other programs.
func number(s string) (int, bool) {
	looksOctal := len(s) > 2 && s[0] == '0'
	if len(s) == 0 || len(s) > 4 || looksOctal || strings.Trim(s, "0123456789") != "" {
		return 0, false
	}
	n, err := strconv.Atoi(s)
	return n, err == nil
}

// format converts a bit set of values back into the text of a cron field.
func (f *field) format(set uint64, rhythm bool) string {
	if set == f.all() {
		return "*"
	}
	values := members(set & f.all())
	if rhythm { // the cron field was written as */n, so it has at least two values
		return "*/" + strconv.Itoa(values[1]-values[0])
	}
	return task.FormatRanges(values)
}
