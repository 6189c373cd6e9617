//go:build !linux

package cgroup

import (
	"runtime"

	"lanjobs/task"
)

// Pool is always nil on systems other than Linux.
type Pool struct{ Dir string }

type Group struct{ Limits Limits }

func OpenBase() Base { return Base{Why: runtime.GOOS + task.HasNoCgroups} }

func (b Base) RemoveDead() {}

func (b Base) KillingUnit() string { return "" }

func DirOf(_, _ string) string { return "" }

func Open(_, _ string) *Pool { return nil }

func (p *Pool) Take(Limits) (*Group, error) { return nil, nil }

func (p *Pool) Put(*Group)   {}
func (p *Pool) Close(func()) {}

func (s *Group) HasMemoryLimit() bool { return false }
func (s *Group) CountsKills() bool    { return false }
func (s *Group) TakeOomdKill() bool   { return false }
func (s *Group) LiftLimits() error    { return nil }
func (s *Group) Kills() KillCounter   { return "" }

func KillsAround(string) KillCounter { return "" }

func (KillCounter) Count() uint64       { return 0 }
func (KillCounter) ReachedLimitMB() int { return 0 }

func LimitMemory(total, available uint64) (uint64, uint64) { return total, available }

func Remove(string, func()) {}
