package machines

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/commands/jobs"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task/format/apitype"
	"lanjobs/task/policy/roster"
	"lanjobs/task/text/duration"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/wording"
)

func Commands() []*command.Command {
	return []*command.Command{statusCommand(), psCommand(), uiCommand(), doctorCommand(), nodeGroup()}
}

func statusCommand() *command.Command {
	return &command.Command{
		Name: "status", Short: "show the cluster, its machines and jobs",
		Long: `The exit code is 0 if the cluster is healthy, 1 if it is degraded, and 3 if no node runs on this machine.
It is 6 if the cluster has no leader; the output may then be out of date. The first line also counts the problems below it,
such as failed jobs. They do not change the exit code.`,
		Takes: command.TakesNode | command.TakesOutput | command.TakesWatch | command.TakesSelector,
		Run:   runStatus,
	}
}

func runStatus(ctx context.Context, c *command.Call) error {
	code := exit.Done
	err := c.Screen.ShowOrWatch(ctx, func(ctx context.Context) (screen.Answer, error) {
		v, err := c.Status(ctx)
		if err != nil {
			return screen.Answer{}, err
		}
		code = map[string]int{apitype.Degraded: exit.Bad, apitype.NoLeader: exit.Unreachable}[v.Health]
		return statusAnswer(ctx, c, v), nil
	})
	return cmp.Or(err, exit.Silently(code))
}

// maxAlerts is how many alerts status shows.
const maxAlerts = 5

func statusAnswer(ctx context.Context, c *command.Call, v *apitype.ClusterView) screen.Answer {
	health := v.Sentence
	if c.Screen.OutTTY {
		health = roster.Health(v)
	}
	v.Nodes = slices.DeleteFunc(v.Nodes, func(n apitype.NodeView) bool { return !matches(c, &n) })
	a := screen.Answer{Value: v, Names: []string{cmp.Or(v.Name, v.SelfName)}, Head: []string{statusLine(v, health, c.Screen.CalmOut())}}
	switch {
	case v.StaleSeconds > 0 && v.Index == 0:
		a.Head = append(a.Head, "no leader: machines and jobs are shown once there is one")
	case v.StaleSeconds > 0:
		a.Head = append(a.Head, fmt.Sprintf("no leader: this is the cluster's state from %s ago", duration.Short(v.StaleSeconds)))
	}
	if v.LevelSentence != "" {
		a.Head = append(a.Head, v.LevelSentence)
	}
	a.Head = append(a.Head, v.Notices...)
	for i, al := range v.Alerts {
		if i == maxAlerts {
			a.Head = append(a.Head, fmt.Sprintf("%d more problems: %s", len(v.Alerts)-i, paste.Command("lanjobs alerts")))
			break
		}
		a.Head = append(a.Head, fmt.Sprintf("%s: %s, since %s. %s", al.ID, al.Text, screen.ShortStamp(al.Since.Time(), c.Clock.Wall()), al.Fix))
	}
	addMachines(c, &a, v.Nodes)
	shown := v.Jobs
	if c.Screen.CalmOut() {
		shown = jobsForPeople(ctx, c, v.Jobs)
	}
	a.More = append(a.More, jobs.Jobs.Answer(c, 0, shown).Table)
	if len(shown) < len(v.Jobs) {
		a.Foot = []string{"Earlier jobs: " + paste.Command("lanjobs ls")}
	}
	isText := !c.Screen.ForPrograms() && c.Screen.Format != "name"
	if !isText || v.Health == apitype.NoLeader || v.Broken {
		return a
	}
	var last string
	if len(v.Jobs) == 0 || c.Screen.OutTTY { // a script reads the lines below the headings as jobs
		last = scheduleLine(ctx, c, len(a.Foot) == 0)
	}
	if len(v.Jobs) == 0 {
		last = cmp.Or(last, jobs.Jobs.None)
	}
	if last != "" {
		a.Foot = append(a.Foot, last)
	}
	return a
}

// latestEnded is how many jobs that have ended status shows at a terminal.
const latestEnded = 3

// jobsForPeople chooses the jobs that status shows at a terminal. If not all fit, it asks for a folded list.
func jobsForPeople(ctx context.Context, c *command.Call, recent []apitype.JobView) []apitype.JobView {
	shown := activeAndLatest(recent)
	if len(shown) == len(recent) && len(recent) < apitype.MaxUnfinished {
		return shown
	}
	list, err := c.API.Try(ctx, apitype.ListFolds.Set("order", "ended").Set("limit", strconv.Itoa(latestEnded)))
	if err != nil {
		return shown
	}
	return list.Latest()
}

// activeAndLatest returns the jobs that have not ended, and the first few of the others.
func activeAndLatest(newestFirst []apitype.JobView) (shown []apitype.JobView) {
	ended := 0
	for _, j := range newestFirst {
		if j.State.Final() {
			ended++
		}
		if !j.State.Final() || ended <= latestEnded {
			shown = append(shown, j)
		}
	}
	return shown
}

// statusLine returns the first line of status. The calm one leaves out the version, so that it fits into 80 columns.
func statusLine(v *apitype.ClusterView, health string, calm bool) string {
	words := []string{cmp.Or(v.Name, "this machine only"), strings.ReplaceAll(v.Health, "_", " ")}
	if v.Name != "" {
		words = append(words, "leader "+cmp.Or(v.LeaderName, "none"))
	}
	needsSentence := v.Name != "" || v.Health == apitype.Degraded || v.Starting
	if needsSentence && health != "" {
		words = append(words, health)
	}
	if problems := len(v.Notices) + len(v.Alerts); problems > 0 {
		words = append(words, wording.Count(problems, "problem"))
	} else if v.KnownAlerts > 0 {
		words = append(words, wording.Count(v.KnownAlerts, "known problem"))
	}
	if !calm {
		words = append(words, "lanjobs "+v.Version)
	}
	return strings.Join(words, "   ")
}
