package local

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/power"
)

// Rules are what the owner of a machine lets the cluster do with it. They are kept: a node that is started again without them still obeys
// them, or a forgotten flag would run tasks as root. Only the machine's own command line changes them.
type Rules struct {
	Refuses    []string `json:"refuses,omitempty"`     // queues of which it takes nothing; nil = as before, empty = none
	RunAs      *string  `json:"run_as,omitempty"`      // the user of tasks that ask for none; nil = as before, "" = the node's own
	AllowUsers []string `json:"allow_users,omitempty"` // users that tasks may ask for; nil = as before, empty = none
	// Inhibit is when the machine may be kept awake for its tasks; "" = as before, power.InhibitMains at first.
	Inhibit    power.InhibitPolicy `json:"inhibit,omitempty"`
	Reserve    *int                `json:"reserve,omitempty"`     // percent of the machine that attempts leave free; nil = as before
	FilesRate  *int64              `json:"files_rate,omitempty"`  // bytes of files sent in a second; 0 = no limit, nil = as before
	FilesCache *int64              `json:"files_cache,omitempty"` // bytes of files kept although nobody needs them; nil = as before
	// Labels are the labels from the machine's own command line; nil = as before, empty = none.
	Labels []task.KV `json:"labels,omitempty"`
}

// Over returns the earlier rules, overridden by the fields that are set in r.
func (r Rules) Over(before Rules) Rules {
	if r.Refuses == nil {
		r.Refuses = before.Refuses
	}
	if r.RunAs == nil {
		r.RunAs = before.RunAs
	}
	if r.AllowUsers == nil {
		r.AllowUsers = before.AllowUsers
	}
	if r.Inhibit == "" {
		r.Inhibit = before.Inhibit
	}
	if r.Reserve == nil {
		r.Reserve = before.Reserve
	}
	r.FilesRate, r.FilesCache = cmp.Or(r.FilesRate, before.FilesRate), cmp.Or(r.FilesCache, before.FilesCache)
	if r.Labels == nil {
		r.Labels = before.Labels
	}
	return r
}

// KeepAwake returns when the machine is kept awake.
func (r Rules) KeepAwake() power.InhibitPolicy {
	if r.Inhibit == "" {
		return power.InhibitMains
	}
	return r.Inhibit
}

// isSet reports whether any rule is set.
func (r Rules) isSet() bool {
	return r.Refuses != nil || r.RunAs != nil || r.AllowUsers != nil || r.Inhibit != "" || r.Reserve != nil || r.Labels != nil || r.FilesRate != nil || r.FilesCache != nil
}

const (
	// maxRules limits each list in Rules, so that the node's info stays small.
	maxRules = 32
	// maxReserve is the most that a machine may keep for itself, in percent: with more it could run nothing.
	maxReserve = 90
	// minFilesRate is the lowest limit, in bytes a second. A slower transfer would count as stalled.
	minFilesRate = 100e3
)

// fault returns what is wrong with the rules.
func (r Rules) fault() error {
	for _, list := range [][]string{r.Refuses, r.users()} {
		if len(list) > maxRules {
			return fmt.Errorf("%d queues or users: at most %d", len(list), maxRules)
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
	if r.FilesRate != nil && *r.FilesRate > 0 && *r.FilesRate < minFilesRate {
		return fmt.Errorf("--files-rate of %s a second: use at least 100kB/s, or 0 for no limit", task.Bytes(*r.FilesRate))
	}
	if r.Reserve != nil && (*r.Reserve < 0 || *r.Reserve > maxReserve) {
		return fmt.Errorf("--reserve %d: use 0 to %d percent", *r.Reserve, maxReserve)
	}
	return nil
}

// User returns the user of tasks that ask for none; "" is the node's own.
func (r Rules) User() string {
	if r.RunAs == nil {
		return ""
	}
	return *r.RunAs
}

// users returns all users that a job may ask for, each once.
func (r Rules) users() (out []string) {
	for _, u := range append([]string{r.User()}, r.AllowUsers...) {
		if u != "" && !slices.Contains(out, u) {
			out = append(out, u)
		}
	}
	return out
}

// Describe writes the rules into what a machine tells the cluster about itself: queues by name, users as labels.
func (r Rules) Describe(i *task.NodeInfo) {
	i.Refuses = slices.Sorted(slices.Values(r.Refuses))
	if r.Reserve != nil {
		if i.Reserve = *r.Reserve; i.Reserve == 0 {
			i.Reserve = -1
		}
	}
	i.RunAs, i.Inhibit = r.User(), string(r.Inhibit)
	for _, user := range r.users() {
		i.Labels = append(i.Labels, task.KV{Name: task.UserLabel + user, Value: "true"})
	}
}
