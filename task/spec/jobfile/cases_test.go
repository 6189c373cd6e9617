package jobfile

import (
	"strings"
	"testing"
	"time"

	"lanjobs/task/spec/validate"
	"lanjobs/task/text/duration"
)

// noon is the wall time of these tests.
var noon = Options{Dir: "/job", FS: disk, Now: time.Date(2026, 11, 29, 12, 0, 0, 0, time.UTC)}

// These job file lines have caused trouble for users of other schedulers. want is part of the error, or "" for a valid line.
// Every error must have a line number.
func TestCasesOfOtherSchedulers(t *testing.T) {
	for _, c := range []struct{ row, line, want string }{
		{"numbers", "shards: 010", integerAdvice},
		{"numbers", "retry: {attempts: 08}", integerAdvice},
		{"numbers", "shards: 1e3", integerAdvice},
		{"numbers", "shards: 1_000", integerAdvice},
		{"numbers", "shards: 3.0", integerAdvice},
		{"numbers", "shards: 1:30", "is not a whole number"},
		{"numbers", "shards: 0x10", integerAdvice},
		{"numbers", "priority: 1e1", integerAdvice},
		{"numbers", "shards: {range: 0-9, size: 0x10}", bigAdvice},
		{"numbers", "resources: {cpu: 1e1}", "is not a number of CPUs"},
		{"numbers", "resources: {cpu: .5}", "is not a number of CPUs"},

		{"lengths of time", "timeout: 5", duration.Advice},
		{"lengths of time", `deadline: "5"`, duration.Advice},
		{"lengths of time", "stall_timeout: 5m", ""},
		{"lengths of time", "stall_timeout: 5 m", duration.Advice},
		{"lengths of time", "start_within: 5min", duration.Advice},
		{"lengths of time", "deadline: 1d", ""},
		{"lengths of time", "schedule: {every: 1h30}", duration.Advice},
		{"lengths of time", "schedule: {every: -5m}", duration.Advice},
		{"lengths of time", "deadline: 0", ""},
		{"lengths of time", "schedule: {every: 1e9h}", "is not a duration"},

		{"cron", `schedule: {cron: "*/0 * * * *"}`, "schedule.cron: minute"},
		{"cron", `schedule: {cron: "60 * * * *"}`, "minute 60 is outside the range 0 to 59"},
		{"cron", `schedule: {cron: "* 24 * * *"}`, "hour 24 is outside the range 0 to 23"},
		{"cron", `schedule: {cron: "5-1 * * * *"}`, "minute"},
		{"cron", `schedule: {cron: "*/100 * * * *"}`, "minute"},
		{"cron", `schedule: {cron: "1-10/20 * * * *"}`, "minute"},
		{"cron", `schedule: {cron: "0 0 * * 1,"}`, "weekday"},
		{"cron", `schedule: {cron: ", * * * *"}`, "minute"},

		{"intervals", `schedule: {cron: "@reboot"}`, "@reboot"},
		{"intervals", `schedule: {cron: "@every 1d"}`, "every: 1d"},
		{"intervals", `schedule: {cron: "@every 5"}`, "@every"},
		{"intervals", `schedule: {every: 0s}`, "every"},
		{"intervals", `schedule: {every: 1ms}`, "outside the range 1s"},
		{"intervals", `schedule: {cron: "@Hourly"}`, ""},
		{"intervals", `schedule: {cron: "@daily"}`, ""},
		{"intervals", `schedule: {cron: @daily}`, "put the text in quotes"},

		{"signs of other crons", `schedule: {cron: "0 0 L * *"}`, "character L"},
		{"signs of other crons", `schedule: {cron: "0 0 15W * *"}`, "character W"},
		{"signs of other crons", `schedule: {cron: "0 0 * * 5#3"}`, ""},
		{"signs of other crons", `schedule: {cron: "0 0 * * 7"}`, ""},
		{"signs of other crons", `schedule: {cron: "H H * * *"}`, "character H"},
		{"signs of other crons", `schedule: {cron: "* */15 * * * *"}`, "6 fields"},
		{"signs of other crons", `schedule: {cron: "0 0 12 1 1 ? 2027"}`, "7 fields"},

		{"time zones", `schedule: {every: 1h, timezone: Europe/Pariss}`, `did you mean "Europe/Paris"?`},
		{"time zones", `schedule: {every: 1h, timezone: europe/berlin}`, "write Europe/Berlin"},
		{"time zones", `schedule: {every: 1h, timezone: PST}`, "America/Los_Angeles"},
		{"time zones", `schedule: {every: 1h, timezone: UTC+8}`, "Etc/GMT-8"},
		{"time zones", `schedule: {every: 1h, timezone: "+08:00"}`, "Etc/GMT-8"},
		{"time zones", `schedule: {every: 1h, timezone: Asia/Beijing}`, "Asia/Shanghai"},
		{"time zones", `schedule: {every: 1h, timezone: ""}`, "schedule.timezone has no value"},
		{"time zones", `schedule: {every: 1h, timezone: Local}`, "differs from machine to machine"},
		{"time zones", `schedule: {every: 1h, timezone: ../../x}`, "is not a time zone"},
		{"time zones", `schedule: {every: 1h, timezone: Etc/GMT+8}`, ""},

		{"names", "queue: ../x", "is not allowed"},
		{"names", "queue: Café", "is not allowed"},
		{"names", `shard_key: "a\eb"`, "control"},
		{"names", `placement: {programs: ["a\u202eb"]}`, "is not the name of a program"},

		{"misspelt keys", "retrys: 3", `did you mean "retry"?`},
		{"misspelt keys", "time-out: 5m", `did you mean "timeout"?`},
		{"misspelt keys", "Name: a", `"name" is already at line 1`},
		{"misspelt keys", "schedule: {cron: '0 3 * * *', timezoen: UTC}", `did you mean "timezone"?`},
		{"misspelt keys", "success: {failfast: true}", `did you mean "fail_fast"?`},
		{"misspelt keys", "broadcasts: true", `did you mean "broadcast"?`},
		{"misspelt keys", "a_key_of_a_newer_version: 1", "a newer lanjobs may know more"},

		{"", "schedule: {at: 2026-11-29T12:00:01Z}", ""},
		{"", "schedule: {at: 2026-11-29T11:59:59Z}", "is in the past"},
		{"", "schedule: {at: 2026-11-29T13:30, timezone: Europe/Berlin}", ""},
		{"", "schedule: {at: 2026-11-29T12:30, timezone: Europe/Berlin}", "is in the past"},
		{"", "success: {at_least: all}", ""},
		{"", "success: {at_least: any}", ""},
		{"", "success: {at_least: All}", shareAdvice},
		{"", "depends_on: [import]", "To run after another job"},
		{"", "needs: [import]", "To run after another job"},
		{"", "node: nas", "require: [node=nas]"},
		{"", "require: [nas]", "require: [node=NAME]"},
		{"", `workdir: "C:\temp"`, "single quotes"},
		{"", "concurrencyPolicy: Forbid", `lanjobs calls it "schedule.overlap"`},
	} {
		t.Run(strings.TrimSpace(c.row+" "+c.line), func(t *testing.T) {
			spec, diags := Load("job.yaml", []byte(hello+c.line+"\n"), noon)
			out := Render("job.yaml", diags)
			switch {
			case c.want == "" && spec == nil:
				t.Fatalf("refused:\n%s", out)
			case c.want == "":
				accepted(t, spec)
			case spec != nil:
				t.Fatalf("taken; want %q", c.want)
			case !strings.Contains(out, c.want) || len(diags) != 1 || diags[0].Line != 3 || diags[0].Column < 1:
				t.Errorf("want %q at one place of line 3, got:\n%s", c.want, out)
			}
		})
	}
}

// A stored job spec stays valid after the time of its one-off schedule has passed.
func TestPastTimesAreRefusedOnlyIfNowIsGiven(t *testing.T) {
	data := []byte(hello + "schedule: {at: 2026-12-24T18:00Z}\n")
	spec, diags := Load("x", data, Options{})
	if spec == nil {
		t.Fatal(Render("x", diags))
	}
	at := time.Date(2026, 12, 24, 18, 0, 0, 0, time.UTC)
	if f := validate.Spec(spec, at); len(f) > 0 {
		t.Errorf("refused at its own time: %v", f)
	}
	if f := validate.Spec(spec, at.Add(time.Second)); len(f) != 1 || f[0].Path != "schedule.at" {
		t.Errorf("a second later: %v", f)
	}
	if f := validate.Spec(spec, time.Time{}); len(f) > 0 {
		t.Errorf("without a time: %v", f)
	}
	if again, _ := Load("x", data, Options{Now: at.Add(time.Hour)}); again != nil {
		t.Error("a file with a time in the past is taken")
	}
}
