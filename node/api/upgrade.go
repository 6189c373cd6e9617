package api

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"lanjobs/fsm"
	"lanjobs/node/api/view"
	"lanjobs/node/leader/rollout"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/version"
	"lanjobs/task/text/wording"
)

// upgradeHandlers serve the API routes for upgrades.
type upgradeHandlers struct{ ledgerAccess }

// get answers GET /v1/upgrade.
func (h upgradeHandlers) get(_ context.Context, q *request) (*apitype.UpgradeView, error) {
	return h.look(q, func(v *view.View) (*apitype.UpgradeView, error) {
		return new(v.UpgradeView(rollout.Of(v.State))), nil
	})
}

// cancel answers DELETE /v1/upgrade.
func (h upgradeHandlers) cancel(ctx context.Context, q *request) (*apitype.UpgradeView, error) {
	before, err := h.get(ctx, q)
	if err != nil {
		return nil, err
	}
	return before, h.commit(ctx, &fsm.SetUpgrade{By: q.By})
}

// start answers POST /v1/upgrade.
func (h upgradeHandlers) start(ctx context.Context, q *request, b apitype.UpgradeBody) (*apitype.UpgradeView, error) {
	c, err := upgradeCommand(b)
	if err != nil {
		return nil, err
	}
	dry := q.flag("dry_run")
	planned, err := h.look(q, func(v *view.View) (*apitype.UpgradeView, error) {
		now := rollout.Of(v.State)
		next := rollout.Upgrade{Version: c.Version, Programs: c.Programs, Members: now.Members}
		c.By, c.Replaces = q.By, now.Version
		if old := v.Nodes.HoldingBack(); old != nil {
			return nil, task.HeldBackProblem(old.Name(), old.Info.Version)
		}
		return new(v.UpgradeView(next)), cmp.Or(refuseSecond(&now, &next), refuseVersion(&next, b.Level), refuseMissing(&next))
	})
	if err != nil || dry {
		return planned, err
	}
	if err := h.commit(ctx, c); err != nil {
		return nil, err
	}
	return h.get(ctx, q)
}

// upgradeCommand checks what can be checked without the ledger.
func upgradeCommand(b apitype.UpgradeBody) (*fsm.SetUpgrade, error) {
	seconds, ok := secondsOf(b.HealthyForSeconds)
	c := &fsm.SetUpgrade{Version: b.Version, Programs: b.Programs, HealthyFor: cmp.Or(task.MillisOf(seconds), task.DefaultHealthyFor)}
	switch {
	case !version.Valid(b.Version):
		return nil, view.Invalid("the version "+view.Quote(b.Version)+" cannot be compared with others", "Build lanjobs with a version such as 1.2.3: "+paste.Command("make dist VERSION=1.2.3"))
	case !ok || c.HealthyFor < task.MinHealthyFor || c.HealthyFor > task.MaxHealthyFor:
		return nil, invalidf("healthy_for_seconds is %v, but must be from %.0f to %.0f", b.HealthyForSeconds, task.MinHealthyFor.Duration().Seconds(), task.MaxHealthyFor.Duration().Seconds())
	case len(b.Programs) == 0 || len(b.Programs) > task.MaxPrograms:
		return nil, invalidf("the request has %d programs, but must have 1 to %d", len(b.Programs), task.MaxPrograms)
	}
	return c, checkPrograms(b.Programs)
}

// checkPrograms checks the description of uploaded programs.
func checkPrograms(programs []task.Program) error {
	if len(programs) > task.MaxPrograms {
		return invalidf("the request has %d programs, but may have up to %d", len(programs), task.MaxPrograms)
	}
	for i, p := range programs {
		if !strings.Contains(p.System, "/") || !p.Sum.Valid() || p.Size <= 0 || p.Size > task.MaxProgramSize {
			return invalidf("a program needs its system, such as linux/arm64, its size of up to %s, and its SHA-256 in lower case", task.Bytes(task.MaxProgramSize))
		}
		if slices.ContainsFunc(programs[:i], func(o task.Program) bool { return o.System == p.System }) {
			return invalidf("the request has two programs for %s", view.Quote(p.System))
		}
	}
	return nil
}

// refuseSecond refuses another version while machines are being upgraded.
func refuseSecond(now, next *rollout.Upgrade) error {
	if now.State() != task.UpgradeRunning || now.Version == next.Version {
		return nil
	}
	return task.NewProblem(task.ErrConflict, fmt.Sprintf("the upgrade to %s, which %s started, is still under way. Nothing was changed.", now.Version, now.By),
		"Wait for it: "+paste.Command("lanjobs upgrade --wait")+"   or end it: "+paste.Command("lanjobs upgrade --cancel"))
}

// refuseVersion refuses programs that are older than that of a member, or too new to work with it.
func refuseVersion(next *rollout.Upgrade, level int) error {
	if len(next.Members) == 0 {
		return nil
	}
	newest := slices.MaxFunc(next.Members, func(a, b *fsm.Node) int { return version.Compare(a.Info.Version, b.Info.Version) })
	if version.Compare(next.Version, newest.Info.Version) < 0 {
		return task.NewProblem(task.ErrConflict, fmt.Sprintf("%s is older than %s, which %s runs. Nothing was changed.", next.Version, newest.Info.Version, newest.Name()),
			"Use "+newest.Info.Version+" or a newer version. To go back: "+paste.Command("lanjobs help upgrade"))
	}
	for _, n := range next.Members {
		highest := version.HighestLevelAfter(n.Info.Level)
		var hint string
		switch {
		case level < n.Info.Level:
			hint = fmt.Sprintf("Use a version of level %d to %d.", n.Info.Level, highest)
		case level > highest:
			hint = fmt.Sprintf("First upgrade to a version of level %d. CHANGELOG.md gives the level of each. Or upgrade by hand: %s", highest, paste.Command("lanjobs help upgrade"))
		default:
			continue
		}
		return task.NewProblem(task.ErrConflict, fmt.Sprintf("%s has level %d, but %s runs %s, which accepts only the levels %d to %d. Nothing was changed.",
			next.Version, level, n.Name(), n.Info.Version, n.Info.Level, highest), hint)
	}
	return nil
}

// refuseMissing refuses an upgrade that lacks the program for a member's system.
func refuseMissing(next *rollout.Upgrade) error {
	names := map[string][]string{}
	for _, n := range next.At(task.StepNoProgram) {
		names[n.Info.System()] = append(names[n.Info.System()], n.Name())
	}
	if len(names) == 0 {
		return nil
	}
	missing := task.Map(slices.Sorted(maps.Keys(names)), func(system string) string {
		return system + " (" + wording.FirstFew(names[system], view.MaxNamed, ", ") + ")"
	})
	return task.NewProblem(task.ErrInvalid, "no program for "+strings.Join(missing, ", ")+". Nothing was changed.", "Build all: "+paste.Command("make dist"))
}
