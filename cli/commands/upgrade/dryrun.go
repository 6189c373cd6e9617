package upgrade

import (
	"context"
	"fmt"
	"strings"
	"time"

	"lanjobs/cli/client"
	"lanjobs/cli/command"
	"lanjobs/cli/terminal/exit"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
)

// doctorTimeout is long, because a machine's doctor waits for the members that are silent.
const doctorTimeout = time.Minute

// askMachines returns an error if a machine that is due in a planned upgrade would refuse any program. Only its own doctor knows that.
func askMachines(ctx context.Context, c *command.Call, planned *apitype.UpgradeView) error {
	var body apitype.DoctorBody
	names := map[task.NodeID]string{}
	for _, m := range planned.Machines {
		if m.Step == task.StepDue {
			body.Nodes, names[m.ID] = append(body.Nodes, m.ID), m.Name
		}
	}
	if len(body.Nodes) == 0 {
		return nil
	}
	c.Report.Note("Checking the machines; this takes a few seconds …")
	c.API.Slow = nil
	views, err := c.API.Try(ctx, apitype.RunDoctor.With(body), client.Limit(doctorTimeout))
	if err != nil {
		return err
	}
	var obstacles []string
	for _, v := range views.Items {
		if v.Silent {
			c.Report.Note("lanjobs: note: %s did not answer, so it was not checked.", names[v.Node])
		}
		for _, f := range v.Findings {
			if f.Check == task.UpgradableCheck && f.Level != apitype.LevelOK {
				obstacles = append(obstacles, fmt.Sprintf("%s says: %s.", names[v.Node], f.Text))
			}
		}
	}
	if len(obstacles) == 0 {
		return nil
	}
	return &exit.Error{Code: exit.Bad, Detail: strings.Join(obstacles, " ") + " Nothing was changed.",
		Hint: "Fix that there, or upgrade there by hand: " + paste.Command("lanjobs help upgrade")}
}
