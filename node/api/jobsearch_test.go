package api

import (
	"net/url"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

func TestSearchFindsWhatTheCallerMaySee(t *testing.T) {
	c := newCluster(t)
	c.letIn()
	c.withStore(1 << 30)
	job := func(text string) field { return field{"job", "job.yaml", text} }
	c.postValues(job(report), field{"file", "report.py", ""}, field{"param.data", "Mu\u0308nchen Trip.csv", "a"}, value("param.month", "02"))
	c.postValues(job("name: each\nrun: x\nshards: {files: ['in/*']}\n"), field{"file", "in/beach.mov", "a"})
	c.postValues(job("name: login\nrun: x\nshards: {files: ['in/*']}\nparams: {token: {}, stripe_key: {}, db: {}, region: {}}\n"), field{"file", "in/payroll", "a"},
		value("param.token", "hunter2"), value("param.stripe_key", "hunter2"), value("param.db", "pg://me:hunter2@nas"), value("param.region", "north"))
	c.submit("name: pack\ncommand: [gzip, -k, big.tar]\n")
	c.submit("name: dump\ncommand: [mysqldump, --password=hunter2]\n")
	for _, want := range []struct{ text, operator, viewer string }{
		{"m\u00fcnchen trip", "report", "report"},
		{"trip.csv month=02", "report", "report"},
		{"pack", "pack", "pack"},
		{"beach", "each", "each"},
		{"north", "login", "login"},
		{"report.py", "report", ""},
		{"payroll", "login", ""},
		{"-k big.tar", "pack", ""},
		{"hunt", "", ""},
		{"_params", "", ""},
	} {
		for role, names := range map[string]string{"operator": want.operator, "viewer": want.viewer} {
			for _, route := range []string{"/v1/jobs", "/v1/folds"} {
				var list apitype.FoldList
				c.asClient(role, role, "GET", route+"?counts=1&search="+url.QueryEscape(want.text), "").ok(&list)
				got := strings.Join(task.Map(list.Items, func(j apitype.JobView) string { return j.Name }), " ")
				if got != names || list.Counts[task.JobPending] != len(list.Items) {
					t.Errorf("%s finds %q for %q as %s, and counts %v; want %q", route, got, want.text, role, list.Counts, names)
				}
			}
		}
	}
	for filter, want := range map[string]int{"q=beach": 0, "search=beach": 1} {
		var reply apitype.ActReply
		c.ask("POST", "/v1/jobs/cancel?expect=1&"+filter, "").ok(&reply)
		if reply.Changed != want {
			t.Errorf("%s cancels %d jobs, want %d", filter, reply.Changed, want)
		}
	}
}

func TestAViewersSearchDoesTheSameWorkForPartOfASecret(t *testing.T) {
	spec := &task.Spec{Params: []task.Param{{Name: "token", Type: task.ParamText, Value: "hunter2", Given: true}}}
	right := newJobSearch("hunte", false).mayBeInValues(spec)
	wrong := newJobSearch("huntx", false).mayBeInValues(spec)
	if right != wrong {
		t.Error("only one of the two searches reads the values, so its time gives the secret away")
	}
}
