package node

import (
	"context"
	"errors"
	"fmt"
	"runtime"

	"lanjobs/fsm"
	"lanjobs/node/machine/upgrade"
	"lanjobs/node/members/control"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/version"
	"lanjobs/transport"
)

// openUpgrades reads whether this program is on trial. Call it after the file store is open, and before the node registers.
func (inst *instance) openUpgrades() {
	inst.upgrades = upgrade.NewUpgrader(upgrade.Config{Folder: upgrade.FolderIn(inst.cfg.DataDir), Exe: inst.cfg.Exe,
		Self:    upgrade.About{Version: inst.cfg.Version, Level: fsm.Level, OS: runtime.GOOS, Arch: runtime.GOARCH},
		Allowed: inst.settings.Rules.TakesUpgrades(), Fetch: inst.files.Read, Clock: inst.cfg.Clock, Log: inst.cfg.Log,
		Ask: func(ctx context.Context, path string) (upgrade.About, error) {
			return upgrade.Ask(ctx, inst.cfg.Clock, path)
		}})
}

// level returns the level with which this node registers.
func (inst *instance) level() int {
	if inst.upgrades == nil { // the node is still being built
		return fsm.Level
	}
	return inst.upgrades.Level()
}

// followUpgrades takes part in upgrades until ctx ends.
func (inst *instance) followUpgrades(ctx context.Context) error {
	if inst.cfg.Embedded {
		return nil
	}
	return inst.upgrades.Run(ctx, inst.core.Upgradable(func() {
		inst.life.end(0, outcome{restart: true, before: func() (string, error) { return "", upgrade.ErrSwitch }})
	}))
}

// Upgradable returns this node as an upgrade.Upgrader needs it. stop ends the node and leaves its tasks running.
func (c *Core) Upgradable(stop func()) upgrade.Node { return upgradable{c, stop} }

type upgradable struct {
	core *Core
	stop func()
}

// Report implements upgrade.Node.
func (u upgradable) Report(ctx context.Context, r *task.UpgradeReport) (*task.UpgradeOrder, error) {
	r.Incarnation = u.core.parts.Incarnation
	return control.Ask[task.UpgradeOrder](ctx, u.core.control, transport.MethodUpgrade, r)
}

// Unhealthy implements upgrade.Node. The leader connects to a member to send it the log, so this also finds a firewall that blocks the new
// program.
func (u upgradable) Unhealthy(index uint64) error {
	c, applied := u.core, uint64(0)
	c.Ledger.Read(func(s *fsm.State) { applied = s.Index })
	switch {
	case c.Ledger.Broken() != nil:
		return fmt.Errorf("it cannot read the cluster's state: %w", c.Ledger.Broken())
	case c.Raft.HasCopy() && (c.Raft.LeaderID() == "" || applied < index):
		if runtime.GOOS == "darwin" {
			return errors.New("it gets no log entries from the leader; the firewall of macOS may block each new program: if it is on, upgrade this Mac by hand")
		}
		return errors.New("it gets no log entries from the leader; a firewall may block it")
	}
	return nil
}

// Idle implements upgrade.Node.
func (u upgradable) Idle() bool { return len(u.core.worker.Status().Attempts) == 0 }

// Switch implements upgrade.Node. Unlike a stop, it moves no task, because the node is back within seconds.
func (u upgradable) Switch(ctx context.Context) {
	c := u.core
	hand, cancel := transport.WithTimeout(ctx, c.parts.Clock, orderlyTimeout)
	defer cancel()
	if err := c.HandOver(hand); err != nil {
		c.parts.Log.Debug("cannot transfer leadership before restarting", "error", err)
	}
	c.worker.Settle(ctx, orderlyTimeout)
	c.wakeSnapshot.saveBeforeStop(ctx)
	if err := c.Raft.PrepareRestart(ctx, orderlyTimeout); err != nil {
		c.parts.Log.Info("cannot take a snapshot; the next start will replay the log", "error", err)
	}
	u.stop()
}

// upgradeFindings returns the doctor's findings about past and future upgrades of this machine.
func (inst *instance) upgradeFindings(restart string) []apitype.Finding {
	found := inst.programFindings(restart)
	if inst.cfg.Embedded || !inst.settings.Rules.TakesUpgrades() {
		return found
	}
	if err := inst.upgrades.Obstacle(); err != nil {
		found = append(found, apitype.Finding{Check: task.UpgradableCheck, Level: apitype.LevelWarn, Text: paste.Command("lanjobs upgrade") + " would stop here: " + err.Error(),
			Fix: "Fix that, or upgrade this machine by hand: " + paste.Command("lanjobs help upgrade")})
	}
	return found
}

// programFindings returns the doctor's finding about the program of this machine, if an upgrade has replaced it or failed here. restart is
// the command that restarts the node.
func (inst *instance) programFindings(restart string) []apitype.Finding {
	var wanted fsm.Upgrade
	inst.core.Ledger.Read(func(s *fsm.State) { wanted = s.Cluster.Upgrade })
	folder := upgrade.FolderIn(inst.cfg.DataDir)
	found := apitype.Finding{Check: "upgrade", Level: apitype.LevelOK}
	switch r, err := folder.Read(); {
	case err != nil:
		found.Level = apitype.LevelWarn
		found.Text = err.Error()
		found.Fix = "Delete " + string(folder) + ", then: " + restart
	case r.Trial != nil:
		found.Text = r.Trial.Version + " is on trial; the old program returns if it fails"
	case wanted.Failed == inst.identity.NodeID && version.Replaces(wanted.Version, inst.cfg.Version):
		found.Level = apitype.LevelWarn
		found.Text = "the upgrade to " + wanted.Version + " has stopped here: " + wanted.Problem
		found.Fix = paste.Command("lanjobs help upgrade")
	case r.Current != nil && r.Current.Version == inst.cfg.Version:
		found.Text = paste.Command("lanjobs upgrade") + " has put " + inst.cfg.Version + " into " + string(folder)
	default:
		return nil
	}
	return []apitype.Finding{found}
}
