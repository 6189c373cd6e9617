package simulate

import (
	"cmp"
	"fmt"
	"strings"

	yaml "go.yaml.in/yaml/v4"

	"lanjobs/task"
)

// Scenario describes a simulation. All times are in ticks, which start at 0.
type Scenario struct {
	Name      string           `yaml:"name"`
	Workers   []string         `yaml:"workers"`   // names of the machines, in the order of their registration
	Slots     int              `yaml:"slots"`     // attempts that each worker runs at once; defaults to the number of shards
	Shards    int              `yaml:"shards"`    // number of shards of the job
	Balance   task.Balance     `yaml:"balance"`   // how shards are spread over the workers; defaults to least-loaded
	TTL       int              `yaml:"ttl"`       // duration of a lease in ticks; defaults to 3
	Heartbeat int              `yaml:"heartbeat"` // ticks between lease renewals; defaults to 1
	RunFor    int              `yaml:"run_for"`   // minimum run time of a shard in ticks; defaults to 1
	Window    int              `yaml:"window"`    // the earliest tick at which a shard may finish
	Triggers  []int            `yaml:"triggers"`  // ticks at which the job is submitted; defaults to tick 0
	Keyed     bool             `yaml:"keyed"`     // shards have keys, so work that has succeeded once is skipped
	Lost      map[string][]int `yaml:"lost"`      // ticks at which a worker fails
	Back      map[string][]int `yaml:"back"`      // ticks at which a failed worker restarts
	Until     int              `yaml:"until"`     // the last tick to simulate; by default, the simulation runs until all jobs have ended
}

// tick is the virtual duration of one simulation step. It is long enough for a lease of one step to be valid.
const tick = 2 * task.Second

// Limits of a scenario, so that it runs in well under a second.
const (
	maxWorkers = 50
	maxShards  = 10_000
	maxTicks   = 10_000
	maxTTL     = int(task.AssignTTL / tick)
)

// Textbook returns the built-in example scenario. Workers A, B and C share 8 shards. B fails at tick 4, and its shards move to A and C when
// its leases expire at tick 6. The job finishes at tick 7, and later submits are skipped as duplicates.
func Textbook() Scenario {
	return Scenario{Name: "textbook", Workers: []string{"A", "B", "C"}, Shards: 8, Balance: task.BalanceModulo, TTL: 3, Heartbeat: 1,
		RunFor: 1, Window: 7, Triggers: []int{0, 8, 9}, Keyed: true, Lost: map[string][]int{"B": {4}}, Until: 9}
}

// Parse reads a scenario from YAML. It returns an error for unknown keys.
func Parse(data []byte) (Scenario, error) {
	var s Scenario
	if err := yaml.Load(data, &s, yaml.WithKnownFields()); err != nil {
		return Scenario{}, task.NewProblem(task.ErrInvalid, "the scenario is invalid: "+strings.TrimSpace(err.Error()), "Valid keys: name, workers, slots, shards, balance, ttl, heartbeat, run_for, window, triggers, keyed, lost, back, until")
	}
	return s, s.withDefaults().check()
}

func (s Scenario) withDefaults() Scenario {
	s.Name = cmp.Or(s.Name, "scenario")
	s.Balance = cmp.Or(s.Balance, task.BalanceLeastLoaded)
	s.Slots = cmp.Or(s.Slots, max(s.Shards, 1))
	s.TTL = cmp.Or(s.TTL, 3)
	s.Heartbeat = cmp.Or(s.Heartbeat, 1)
	s.RunFor = cmp.Or(s.RunFor, 1)
	if len(s.Triggers) == 0 {
		s.Triggers = []int{0}
	}
	return s
}

// check returns the first error in a scenario with its defaults set.
func (s Scenario) check() (err error) {
	refuse := func(format string, args ...any) {
		if err == nil {
			err = task.NewProblem(task.ErrInvalid, fmt.Sprintf(format, args...), "")
		}
	}
	within := func(what string, from, to int, values ...int) {
		for _, n := range values {
			if n < from || n > to {
				refuse("%s is %d, but must be from %d to %d", what, n, from, to)
			}
		}
	}
	known := map[string]bool{}
	for _, w := range s.Workers {
		if w == "" || known[w] || strings.ContainsFunc(w, func(r rune) bool { return r <= ' ' }) {
			refuse("workers: %q appears twice, is empty or contains spaces", w)
		}
		known[w] = true
	}
	for what, times := range map[string]map[string][]int{"lost": s.Lost, "back": s.Back} {
		for w, at := range times {
			if !known[w] {
				refuse("%s: there is no worker %q", what, w)
			}
			within(what, 0, maxTicks, at...)
		}
	}
	if !s.Balance.Known() {
		refuse("balance: %q is not one of %v", s.Balance, task.Balances)
	}
	within("triggers", 0, maxTicks, s.Triggers...)
	within("workers", 1, maxWorkers, len(s.Workers))
	within("shards", 1, maxShards, s.Shards)
	within("slots", 1, maxShards, s.Slots)
	within("ttl", 1, maxTTL, s.TTL)
	within("heartbeat", 1, s.TTL, s.Heartbeat)
	within("run_for", 1, maxTicks, s.RunFor)
	within("window", 0, maxTicks, s.Window)
	within("until", 0, maxTicks, s.Until)
	return err
}
