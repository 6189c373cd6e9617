// Package schedule computes when schedules run. It reads no clock and knows no cluster: the leader passes the wall clock and the last
// decided occurrence from replicated state, and proposes the result. Only the leader may use a Calendar, because machines can have
// different time zone data; the ledger stores its results.
//
//	Check     returns all errors of a Spec
//	Compile   returns the Calendar of a Spec; its method Decide says what to fire now, the others return occurrences
//	Describe  returns a Spec in words
//
// # Occurrences
//
// Each occurrence has a time and a name. For cron the name is the local time with the zone, 2026-10-25T02:30[Europe/Berlin]. Nothing at or
// before the last decided occurrence fires again, neither by time nor by name. So a clock that is set back and a leader with other time
// zone data repeat nothing.
//
// # Cron
//
// Five fields: minute, hour, day of month, month (1-12 or jan-dec) and weekday (0-7 or sun-sat; 0 and 7 are Sunday). Each is a list of
// values, ranges and steps: *, 5, 1-5, */15, 10-50/10. mon#1 is the first Monday of a month, and sun#1,sun#3 is a list. @hourly to @yearly
// work too. If day of month and weekday are both restricted, a day that matches either counts. The parser is our own, because common ones
// report only the first error, accept nonsense like */100, and lack the rule for clock changes.
//
// An expression with seconds, a year or a ? is refused: Quartz and Spring, which have them, read the same numbers as different weekdays.
// A time of systemd is refused too, and the error proposes our expression for it.
//
// # Clock changes
//
//	hour field      minute field   local times that are skipped   local times that come twice
//	every hour      any            are not made up                run both times
//	certain hours   * or */n       run once, right after          run both times
//	certain hours   else           run once, right after          run only the first time
//
// `30 2 * * *` runs at 03:00 on the day when 02:00 becomes 03:00. `*/15 * * * *` runs every 15 minutes of real time through both changes.
// "Every hour" means all 24, also written as 0-23; */2 means twelve certain hours. Vixie cron has the same rule, except that it treats 0-23
// and */2 the other way round. Names of occurrences that can run twice include the offset: 2026-10-25T02:30+01:00[Europe/Berlin].
//
// `every` counts real time from the start of the schedule. `at` is one time; as a local time it follows the last row of the table.
// A schedule with `after` has no occurrences: the ledger starts its runs when the other job ends.
package schedule
