package local

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"lanjobs/node/machine/gpus"
	"lanjobs/task"
	"lanjobs/task/system/power"
)

// Rules are the restrictions that a machine's owner sets on its command line. They are saved across restarts, because otherwise a forgotten
// flag could run tasks as root. A nil field keeps its saved value, and an empty one clears it.
type Rules struct {
	Refuses    []string `json:"refuses,omitempty"`     // queues whose jobs this machine does not run
	RunAs      *string  `json:"run_as,omitempty"`      // the default user for tasks; "" means the node's own user
	AllowUsers []string `json:"allow_users,omitempty"` // the users that a job may ask to run as
	// Inhibit says when tasks may keep the machine awake. An empty value keeps the saved policy.
	Inhibit    power.InhibitPolicy `json:"inhibit,omitempty"`
	Reserve    *int                `json:"reserve,omitempty"`     // percentage of the machine that tasks must leave free
	FilesRate  *int64              `json:"files_rate,omitempty"`  // limit for sending files, in bytes per second; 0 means no limit
	FilesCache *int64              `json:"files_cache,omitempty"` // size of the cache for files that no job needs, in bytes
	// Wake says whether lanjobs may wake the machine for its work. An empty value keeps the saved policy, which by default is never.
	Wake power.WakePolicy `json:"wake,omitempty"`
	// GPUs says which GPUs jobs may use. An empty value keeps the saved choice.
	GPUs gpus.Choice `json:"gpus,omitempty"`
	// AllowUpgrade lets the cluster replace the program of a node that has RunAs.
	AllowUpgrade *bool `json:"allow_upgrade,omitempty"`
	// Labels are the labels that were set on this machine's command line.
	Labels []task.KV `json:"labels,omitempty"`
}

// Over returns r with its unset fields taken from the argument before.
func (r Rules) Over(before Rules) Rules {
	if r.Refuses == nil {
		r.Refuses = before.Refuses
	}
	if r.AllowUsers == nil {
		r.AllowUsers = before.AllowUsers
	}
	r.RunAs = cmp.Or(r.RunAs, before.RunAs)
	r.AllowUpgrade = cmp.Or(r.AllowUpgrade, before.AllowUpgrade)
	r.Inhibit = cmp.Or(r.Inhibit, before.Inhibit)
	r.Wake = cmp.Or(r.Wake, before.Wake)
	r.GPUs = cmp.Or(r.GPUs, before.GPUs)
	r.Reserve = cmp.Or(r.Reserve, before.Reserve)
	r.FilesRate, r.FilesCache = cmp.Or(r.FilesRate, before.FilesRate), cmp.Or(r.FilesCache, before.FilesCache)
	if r.Labels == nil {
		r.Labels = before.Labels
	}
	return r
}

// KeepAwake returns the policy for keeping the machine awake. By default it is kept awake only on mains power.
func (r Rules) KeepAwake() power.InhibitPolicy { return cmp.Or(r.Inhibit, power.InhibitMains) }

// TakesUpgrades reports whether the cluster may replace this node's program.
func (r Rules) TakesUpgrades() bool {
	return r.User() == "" || r.AllowUpgrade != nil && *r.AllowUpgrade
}

// isSet reports whether any field of r is set.
func (r Rules) isSet() bool { return !reflect.ValueOf(r).IsZero() }

const (
	// maxRules limits the lists of refused queues and allowed users, because the node sends them to the leader.
	maxRules = 32
	// maxReserve is the highest value of --reserve, in percent. A machine that reserved more could run nothing.
	maxReserve = 90
	// minFilesRate is the lowest value of --files-rate, in bytes per second. A slower transfer would count as stalled.
	minFilesRate = 100e3
)

// validate returns an error if a field of r has an invalid value.
func (r Rules) validate() error {
	for _, list := range [][]string{r.Refuses, r.users()} {
		if len(list) > maxRules {
			return fmt.Errorf("%d queues or users are listed, but at most %d are allowed", len(list), maxRules)
		}
		for _, name := range list {
			if name == "" || len(task.UserLabel+name) > task.MaxNameLength || strings.ContainsFunc(name, func(r rune) bool { return r <= ' ' || r == 0x7f }) {
				return fmt.Errorf("%q is not the name of a queue or user", name)
			}
		}
	}
	if r.Inhibit != "" && !slices.Contains(power.InhibitPolicies, string(r.Inhibit)) {
		return fmt.Errorf("--inhibit %q: use %s", r.Inhibit, strings.Join(power.InhibitPolicies, ", "))
	}
	if r.Wake != "" && r.Wake != power.WakeAuto && r.Wake != power.WakeNever {
		return fmt.Errorf("--wake %q: use %s or %s", r.Wake, power.WakeAuto, power.WakeNever)
	}
	if r.FilesRate != nil && *r.FilesRate > 0 && *r.FilesRate < minFilesRate {
		return fmt.Errorf("--files-rate of %s a second: use at least 100kB/s, or 0 for no limit", task.Bytes(*r.FilesRate))
	}
	if r.Reserve != nil && (*r.Reserve < 0 || *r.Reserve > maxReserve) {
		return fmt.Errorf("--reserve %d: use 0 to %d percent", *r.Reserve, maxReserve)
	}
	return r.GPUs.Validate()
}

// User returns the user as which tasks run by default, or "" for the node's own user.
func (r Rules) User() string { return *cmp.Or(r.RunAs, new("")) }

// users returns all users that a job may ask for, each once.
func (r Rules) users() (out []string) {
	for _, u := range append([]string{r.User()}, r.AllowUsers...) {
		if u != "" && !slices.Contains(out, u) {
			out = append(out, u)
		}
	}
	return out
}

// Describe adds the machine's restrictions to the description that its node sends to the leader. Each user that tasks may run as
// becomes a label.
func (r Rules) Describe(i *task.NodeInfo) {
	i.Refuses = slices.Sorted(slices.Values(r.Refuses))
	if r.Reserve != nil {
		i.Reserve = cmp.Or(*r.Reserve, -1)
	}
	i.RunAs, i.Inhibit = r.User(), string(r.Inhibit)
	if r.User() != "" && r.TakesUpgrades() {
		i.Labels = append(i.Labels, task.AllowsUpgrade)
	}
	for _, user := range r.users() {
		i.Labels = append(i.Labels, task.KV{Name: task.UserLabel + user, Value: "true"})
	}
}
