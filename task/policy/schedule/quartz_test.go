package schedule

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"lanjobs/task/system/systemtest/tier"
)

var quotedExpression = regexp.MustCompile(`"([^" ]+(?: [^" ]+){4})"`)

// refusalOf returns the error for an expression, and the expressions that it proposes.
func refusalOf(t *testing.T, expr string) (text string, proposed []string) {
	t.Helper()
	spec := Default()
	spec.Cron = expr
	diags := Check(&spec, day0)
	if len(diags) != 1 {
		t.Fatalf("%q has %d errors: %s", expr, len(diags), told(diags))
	}
	for _, found := range quotedExpression.FindAllStringSubmatch(diags[0].Suggestion, -1) {
		proposed = append(proposed, found[1])
	}
	return told(diags), proposed
}

func TestQuartzAndSpringGetTheirExpression(t *testing.T) {
	const both, differ, unequal = "of Quartz, PowerJob or Spring;", "from Quartz, XXL-JOB or PowerJob, where 1 is Sunday; write", "no cron expression of lanjobs has the same times"
	for _, c := range []struct{ expr, says, proposes string }{
		{"0 0 2 * * ?", both, "0 2 * * *"},
		{"0 0 2 * * \uff1f", both, "0 2 * * *"},
		{"0 0/5 * * *?", both, "*/5 * * * *"},
		{"0 0 2 * * ? *", "of Quartz or PowerJob;", "0 2 * * *"},
		{"0 0 2 * * *", "of Spring or PowerJob;", "0 2 * * *"},
		{"0 30 8 ? * MON-FRI", both, "30 8 * * mon-fri"},
		{"0 0 9 ? * 2-6", differ, "0 9 * * mon-fri | 0 9 * * tue-sat"},
		{"0 9 ? * 2-6", differ, "0 9 * * mon-fri | 0 9 * * tue-sat"},
		{"0 0 9 ? * 2-6 *", "in Quartz, XXL-JOB and PowerJob, 1 is Sunday", "0 9 * * mon-fri"},
		{"0 9 ? * 2-6 *", "1 is Sunday", "0 9 * * mon-fri"},
		{"0 0 2 * ?", "minute 0, hour 0 and day of month 2", "0 0 2 * *"},
		{"0 0 9 * ? *", "if no field is missing", "0 0 9 * *"},
		{"0 0 9 * * 2-6", `"0 9 * * mon-fri" if it is from PowerJob`, "0 9 * * tue-sat | 0 9 * * mon-fri"},
		{"0 0 9 1 * 2 *", "in PowerJob, 1 is Sunday", "0 9 1 * +mon"},
		{"0 0 9 * * 1-5", "from Spring, where 1 is Monday", "0 9 * * mon-fri | 0 9 * * sun-thu"},
		{"0 0 9 ? * 0", "in Spring", "0 9 * * sun"},
		{"0 0 9 ? * */2", differ, "0 9 * * sun,tue,thu,sat | 0 9 * * sun-mon,wed,fri"},
		{"0 0 9 ? * 6#3", differ, "0 9 * * fri#3 | 0 9 * * sat#3"},
		{"0 0 9 ? * L", "of Quartz;", "0 9 * * sat"},
		{"0 0 9 ? * MON-FRI/2", "from PowerJob or Spring", "0 9 * * mon-fri | 0 9 * * mon,wed,fri"},
		{"0 0 9 13 * 5", "from Spring", "0 9 13 * +fri | 0 9 13 * +thu"},
		{"0 0/5 22-2 ? * SAT-MON", "of Quartz;", "*/5 0-2,22-23 * * sun-mon,sat"},
		{"0 5/15 9-17/4 1/2 /3 ?", "of Quartz;", "5-59/15 9-17/4 1-31/2 1-12/3 *"},
		{"0 0/60 0/0 * * ?", "of Quartz;", "0 0 * * *"},
		{"0 0 0 L DEC ?", both, "0 0 31 12 *"},

		{"0 0 0 L * ?", unequal, ""},
		{"0 0 0 L 2 ?", unequal, ""},
		{"0 0 0 15W * ?", unequal, ""},
		{"0 15 10 ? * 6L", unequal, ""},
		{"0 15 10 ? * 6L", "1 is Sunday", ""},
		{"0/30 * * * * ?", "every: 30s", ""},
		{"0/7 * * * * ?", unequal, "* * * * *"},
		{"30 0 9 * * ?", "to run only at the start of a minute instead", "0 9 * * *"},
		{"0 0 9 ? * 2 2027", "to run in every year instead", "0 9 * * mon"},
		{"0 9 * * 1 2027", unequal, "0 9 * * mon"},

		{"0 0 9 ? *", "a field seems to be missing", ""},
		{"0 0 9 ?", "4 of 5 fields", ""},
		{"0 3 * * * root", `weekday "root" is not valid`, ""},
		{"0 0 9 * * 8", `weekday "8" is not valid`, ""},
		{"0 0 25 * * ?", `hour "25" is not valid`, ""},
		{"0 0 9 * * ? soon", `year "soon"`, ""},
	} {
		text, proposed := refusalOf(t, c.expr)
		if !strings.Contains(text, c.says) || strings.Join(proposed, " | ") != c.proposes {
			t.Errorf("%q: want %q and %q in: %s", c.expr, c.says, c.proposes, text)
		}
	}
}

// modelField makes up the text of a field together with its meaning, so it shares no parser with the code under test.
type modelField struct {
	values []int    // in the order in which the dialect counts them, as package time numbers them
	first  int      // the dialect's number for values[0]
	names  []string // for values
	wraps  bool
}

func sequence(from, to int) (values []int) {
	for v := from; v <= to; v++ {
		values = append(values, v)
	}
	return values
}

func (f modelField) invent(r *rand.Rand) (text string, means []int) {
	if r.IntN(3) == 0 {
		return "*", f.values
	}
	var items []string
	for range 1 + r.IntN(2) {
		size := len(f.values)
		from, to, step := r.IntN(size), r.IntN(size), 1+r.IntN(size-1)
		if !f.wraps {
			from = r.IntN(size - 1) // a range of Spring that starts with 7 begins the week
			to = from + r.IntN(size-from)
		}
		spell := func(i int) string { return strconv.Itoa(f.first + i) }
		shape := r.IntN(5)
		if shape < 2 && f.names != nil && r.IntN(2) == 0 {
			spell = func(i int) string { return f.names[i] }
		}
		var item string
		switch shape {
		case 0:
			item, from, step = spell(to), to, 1
		case 1:
			item, step = spell(from)+"-"+spell(to), 1
		case 2:
			item = fmt.Sprintf("%s-%s/%d", spell(from), spell(to), step)
		case 3:
			item, to = fmt.Sprintf("%s/%d", spell(from), step), size-1
		case 4:
			item, from, to = fmt.Sprintf("*/%d", step), 0, size-1
		}
		items = append(items, item)
		for walked := 0; walked <= (to-from+size)%size; walked += step {
			means = append(means, f.values[(from+walked)%size])
		}
	}
	return strings.Join(items, ","), means
}

// modelExpression is an expression that a dialect accepts, and the times at which it runs there.
type modelExpression struct {
	text           string
	minutes, hours []int
	runsOn         func(day time.Time) bool
	mayLackEqual   bool
}

func inventExpression(r *rand.Rand, d dialect) modelExpression {
	wraps := d == quartz
	week := modelField{sequence(0, 6), 1, strings.Fields("SUN MON TUE WED THU FRI SAT"), wraps}
	if d == spring {
		week = modelField{append(sequence(1, 6), 0), 1, strings.Fields("MON TUE WED THU FRI SAT SUN"), wraps}
	}
	minute, minutes := modelField{sequence(0, 59), 0, nil, wraps}.invent(r)
	hour, hours := modelField{sequence(0, 23), 0, nil, wraps}.invent(r)
	dom, doms := modelField{sequence(1, 31), 1, nil, wraps}.invent(r)
	month, months := modelField{sequence(1, 12), 1, strings.Fields("JAN FEB MAR APR MAY JUN JUL AUG SEP OCT NOV DEC"), wraps}.invent(r)
	weekday, weekdays := week.invent(r)
	fitsDOM := func(day time.Time) bool { return slices.Contains(doms, day.Day()) }
	fitsWeekday := func(day time.Time) bool { return slices.Contains(weekdays, int(day.Weekday())) }
	one, n := r.IntN(7), 1+r.IntN(4)
	isThatDay := func(day time.Time) bool { return int(day.Weekday()) == week.values[one] }
	inOtherMonth := func(day time.Time, days int) bool { return day.AddDate(0, 0, days).Month() != day.Month() }
	switch r.IntN(8) {
	case 0:
		weekday = fmt.Sprintf("%d#%d", one+1, n)
		fitsWeekday = func(day time.Time) bool {
			return isThatDay(day) && inOtherMonth(day, -7*n) && !inOtherMonth(day, -7*(n-1))
		}
	case 1:
		weekday = fmt.Sprintf("%dL", one+1)
		fitsWeekday = func(day time.Time) bool { return isThatDay(day) && inOtherMonth(day, 7) }
	case 2:
		dom = fmt.Sprintf("L-%d", n)
		fitsDOM = func(day time.Time) bool { return inOtherMonth(day, n+1) && !inOtherMonth(day, n) }
	}
	always := func(time.Time) bool { return true }
	switch choice := r.IntN(3); {
	case choice == 0:
		dom, fitsDOM = "?", always
	case choice == 1 || d == quartz:
		weekday, fitsWeekday = "?", always
	}
	parts := []string{"0", minute, hour, dom, month, weekday}
	if d != spring && r.IntN(2) == 0 {
		parts = append(parts, "*")
	}
	return modelExpression{text: strings.Join(parts, " "), minutes: minutes, hours: hours, mayLackEqual: strings.Contains(dom+weekday, "L"),
		runsOn: func(day time.Time) bool {
			return slices.Contains(months, int(day.Month())) && fitsDOM(day) && fitsWeekday(day)
		}}
}

// The calendar of the proposed expression must agree with the model on each day of four years, and on each minute of a day with runs.
func TestProposalsRunWhenQuartzAndSpringDo(t *testing.T) {
	compared := 0
	seeds := 100 + tier.Seeds(1000)
	for seed := range seeds {
		d := []dialect{quartz, spring, powerJob}[seed%3]
		model := inventExpression(rand.New(rand.NewPCG(uint64(seed), 89)), d)
		text, proposed := refusalOf(t, model.text)
		var runDays []time.Time
		start, end := utc("2027-01-01 00:00"), utc("2031-01-01 00:00")
		for day := start; day.Before(end); day = day.AddDate(0, 0, 1) {
			if model.runsOn(day) {
				runDays = append(runDays, day)
			}
		}
		if len(runDays) == 0 || len(proposed) == 0 && model.mayLackEqual && strings.Contains(text, noEqual) {
			continue
		}
		if len(proposed) == 0 || strings.Contains(text, noEqual) {
			t.Fatalf("%s %q: %s", d, model.text, text)
		}
		proposal := proposed[0]
		if own := regexp.MustCompile(`"([^"]+)" if it is from [^;]*` + d.String()).FindStringSubmatch(text); own != nil {
			proposal = own[1]
		}
		if weekday := strings.Fields(proposal)[4]; regexp.MustCompile(`(^|[^#])\d`).MatchString(weekday) {
			t.Errorf("%s %q: %q has a weekday as a number", d, model.text, proposal)
		}
		calendar := calendarOf(t, proposal, time.UTC)
		var gotDays []time.Time
		for next, ok := calendar.Next(start.Add(-time.Second)); ok && next.Planned.Before(end); {
			day := next.Planned.UTC().Truncate(24 * time.Hour)
			gotDays = append(gotDays, day)
			next, ok = calendar.Next(day.Add(24*time.Hour - time.Second))
		}
		if !slices.EqualFunc(gotDays, runDays, time.Time.Equal) {
			t.Fatalf("%s %q: %q runs on other days", d, model.text, proposal)
		}
		for minute := range 24 * 60 {
			at := runDays[0].Add(time.Duration(minute) * time.Minute)
			next, _ := calendar.Next(at.Add(-time.Second))
			want := slices.Contains(model.hours, at.Hour()) && slices.Contains(model.minutes, at.Minute())
			if next.Planned.Equal(at) != want {
				t.Fatalf("%s %q: %q differs at %s", d, model.text, proposal, at)
			}
		}
		compared++
	}
	if compared < seeds*3/4 {
		t.Errorf("only %d of %d expressions were compared", compared, seeds)
	}
}
