package machines

import (
	"context"
	"fmt"
	"time"

	"lanjobs/cli/command"
	"lanjobs/cli/terminal/exit"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/async"
	"lanjobs/task/text/paste"
)

// This file has the commands that decide which machines vote.

const (
	// voteMovesWithin is how long promote --only waits. The move takes a few seconds.
	voteMovesWithin = 30 * time.Second
	votePollEvery   = 250 * time.Millisecond
)

func runNodePromote(ctx context.Context, c *command.Call) error {
	switch auto, only := c.Flags.Bool("auto"), c.Flags.Bool("only"); {
	case auto && only:
		return c.Usage("--only and --auto cannot be used together.")
	case auto:
		return setRole(ctx, c, "auto", "%s: the leader chooses again whether it votes (now: %s)")
	case only:
		return promoteOnly(ctx, c)
	}
	return setRole(ctx, c, "voter", "%s is preferred as a voter, as soon as it has caught up with the leader (now: %s)")
}

func runNodeDemote(ctx context.Context, c *command.Call) error {
	return setRole(ctx, c, "worker", "%s will not be a voter, as soon as the cluster can do without its vote (now: %s). It still runs jobs.")
}

// setRole sets whether a machine may vote. text is the format of the message, which receives the machine's name and current role.
func setRole(ctx context.Context, c *command.Call, role, text string) error {
	n, err := actOnNode(ctx, c, apitype.SetNodeRole.With(apitype.RoleBody{Role: role}))
	if err != nil {
		return err
	}
	if n.OnlyVoter {
		return nodes.Done(c, n, "%s keeps the only vote. Undo: %s", n.Name, undoOnly(n.Name))
	}
	if role != "worker" && n.OnlyVoterName != "" {
		return nodes.Done(c, n, "This has no effect on %s yet, because %s holds the only vote. To end that: %s", n.Name, n.OnlyVoterName, undoOnly(n.OnlyVoterName))
	}
	if role == "voter" && n.Incoming == apitype.IncomingBlocked {
		return nodes.Done(c, n, "%s is preferred as a voter, once its port is open. %s", n.Name, n.BlockedText())
	}
	if role == "voter" && n.Frozen {
		text = "%s is preferred as a voter, once it is no longer frozen, as in standby (now: %s)"
	}
	return nodes.Done(c, n, text, n.Name, n.Role)
}

func undoOnly(name string) string { return paste.Command("lanjobs node promote %s --auto", name) }

// promoteOnly gives a machine the only vote, and waits until it has it.
func promoteOnly(ctx context.Context, c *command.Call) error {
	n, err := actOnNode(ctx, c, apitype.SetNodeRole.With(apitype.RoleBody{Role: "only"}))
	if err != nil {
		return err
	}
	n, err = awaitOnlyVote(ctx, c, n)
	if err != nil {
		return err
	}
	c.Report.Note("While %s is off or asleep, the cluster waits: no job starts, and tasks on other machines stop when their leases end.", n.Name)
	c.Report.Note("If its disk is lost or damaged, you need %s on another machine, and the last changes can be lost.", paste.Command("lanjobs recover"))
	return nodes.Done(c, n, "%s holds the only vote, and works without the other machines. Undo, while it is on: %s", n.Name, undoOnly(n.Name))
}

// awaitOnlyVote waits until a machine leads and no other votes. The leader finishes the move even if this command ends.
func awaitOnlyVote(ctx context.Context, c *command.Call, chosen *apitype.NodeView) (*apitype.NodeView, error) {
	defer c.Report.Busy("Moving the vote to %s …", chosen.Name)()
	for began := c.Clock.Awake(); c.Clock.Awake()-began < voteMovesWithin; {
		status, err := c.API.Read(ctx, apitype.GetStatus)
		if err != nil && exit.Code(err) != exit.Unreachable {
			return nil, err
		}
		if err == nil && status.Leader == chosen.ID && status.Voters == 1 {
			return c.API.Read(ctx, apitype.GetNode.At(chosen.ID))
		}
		if !async.Sleep(ctx, c.Clock, votePollEvery) {
			return nil, context.Cause(ctx)
		}
	}
	if n, err := c.API.Try(ctx, apitype.GetNode.At(chosen.ID)); err == nil && !n.OnlyVoter {
		return nil, task.NewProblem(task.ErrConflict, n.Name+" does not get the only vote, because another command has changed that choice meanwhile.",
			"To see who votes: "+paste.Command("lanjobs status"))
	}
	return nil, task.NewProblem(task.ErrConflict, fmt.Sprintf("%s does not hold the only vote yet. It gets it as soon as it can.", chosen.Name),
		"To see why: "+paste.Command("lanjobs status")+" · Undo: "+undoOnly(chosen.Name))
}

// seatText says what a user has decided about a machine's vote.
func seatText(n *apitype.NodeView) string {
	if n.OnlyVoter {
		return n.Seat + " with --only"
	}
	return n.Seat
}
