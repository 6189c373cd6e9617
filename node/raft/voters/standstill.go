package voters

import (
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
)

// This file measures for how long the whole cluster has had no leader while this node ran. A node that has lost its own network waits in
// the same way. The cluster's uptime tells the two apart afterwards, because it grows only while there is a leader.

// A standstill of standstillAfter is more than a restart. It is remembered for standstillKept.
const (
	standstillAfter = time.Minute
	standstillKept  = 3 * 24 * time.Hour
)

// standstill is this node's last long wait for missing voters. The zero value means that there is none.
type standstill struct {
	began, ended time.Duration // by Clock.Awake
	uptime       task.Millis   // of the cluster, as far as this node knew it during the wait
	length       time.Duration // the part of the wait for which the cluster has gained no uptime
}

// StoodStill returns how long the cluster has lately had no leader while this node waited for missing voters, or 0.
func (o *Outage) StoodStill() time.Duration {
	o.mu.Lock()
	defer o.mu.Unlock()
	hasGoneOn := o.reviewStandstill()
	if !hasGoneOn {
		return 0
	}
	return o.standstill.length
}

// ForgetStandstill makes StoodStill return 0 until the next standstill.
func (o *Outage) ForgetStandstill() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.standstill = standstill{}
}

// noteStandstill records the current wait for missing voters if it is long. A wait that began with this node's start does not count: after a
// power cut, some machine is always the first, and its ledger is not up to date. The caller holds mu.
func (o *Outage) noteStandstill() {
	now, lasted := o.Clock.Awake(), o.Leaderless()
	if !o.hadLeader || lasted < standstillAfter {
		return
	}
	o.Ledger.Read(func(s *fsm.State) {
		o.standstill = standstill{began: now - lasted, ended: now, uptime: s.Uptime, length: lasted}
	})
}

// reviewStandstill shortens the standstill by the uptime that the cluster has gained meanwhile. It forgets one that is too short or too
// old, or that a user has answered with --only. It reports whether the ledger has gone on since the wait. The caller holds mu.
func (o *Outage) reviewStandstill() (hasGoneOn bool) {
	last, now := &o.standstill, o.Clock.Awake()
	if last.length == 0 {
		return false
	}
	o.Ledger.Read(func(s *fsm.State) {
		gained := (s.Uptime - last.uptime).Duration()
		hasGoneOn = gained > 0
		last.length = min(last.length, now-last.began-gained)
		if last.length < standstillAfter || now-last.ended >= standstillKept || s.Cluster.OnlyVoter != "" {
			*last = standstill{}
		}
	})
	return hasGoneOn
}
