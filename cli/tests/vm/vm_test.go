//go:build e2e && linux

package vm

import (
	"cmp"
	"os"
	"regexp"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"

	"lanjobs/cli/tests/harness"
)

// vmStep is one test of make vm. It begins with the machine awake and ready, lanjobs as its system service, and no job.
type vmStep struct {
	name string
	play func(*vmCluster)
}

// vmPart is a list of steps that share a cluster, because a boot is slow.
type vmPart struct {
	others []string // the members beside the real machine
	steps  []vmStep
	home   string // the system that plays it in make vm; make vm-all plays it on each
	cpus   int    // of the real machine; 0 means one
}

// vmParts returns the parts, the longest first. Those that hand over before a sleep have their home with NetworkManager, which leaves
// them the least time. Those about memory have it with Debian 13, because the service has no limits on Debian 12.
func vmParts(rounds int) []vmPart {
	return []vmPart{
		{
			others: []string{"a", "b"},
			// The steps that install newer programs cannot be undone, so they come last.
			steps: slices.Concat(doctorSteps, awakeSteps, sleepSteps, wakeSteps, serviceSteps, joinSteps, transcodeSteps, upgradeSteps, leaveRunningSteps),
			home:  "debian13/NetworkManager",
		},
		{
			others: []string{"a"},
			steps:  slices.Concat(autoWakeSteps, storySteps), // the story cannot be undone
			home:   "debian12/networkd",
		},
		{
			others: []string{"a", "b"},
			steps:  slices.Concat(selfTestSteps, firewallSteps, memorySteps, shareSteps, dockerSteps), // the servers stay on
			home:   "debian13/networkd",
		},
		{
			others: []string{"a"},
			steps:  goingAwaySteps(rounds, waysToGo),
			home:   "debian12/NetworkManager",
		},
		{
			others: []string{"a"},
			steps:  goingAwaySteps(rounds, waysToSleep),
			home:   "debian12/NetworkManager",
			// After the announcement of a sleep, systemd, NetworkManager and the hand-over of the vote keep one emulated CPU busy for
			// more than 2 s. The task has a low priority, and would lose the 1.4 s that its grace period leaves to spare.
			cpus: 2,
		},
	}
}

// vmSystem is a Debian release with one network manager.
type vmSystem struct {
	release debian
	manager networkManager
}

func (s vmSystem) name() string { return s.release.name + "/" + s.manager.name }

// systems returns the systems that play the part: all, or only its home.
func (p vmPart) systems(t *testing.T, onlyHome bool) (systems []vmSystem) {
	t.Helper()
	for _, release := range debians {
		for _, manager := range networkManagers {
			system := vmSystem{release, manager}
			if !onlyHome || system.name() == p.home {
				systems = append(systems, system)
			}
		}
	}
	if len(systems) == 0 {
		t.Fatalf("there is no system %s", p.home)
	}
	return systems
}

// The release check reads the names that this test prints, and notes each step under its name (.ci/release.sh).
func TestEachStepHasItsOwnName(t *testing.T) {
	seen := map[string]bool{}
	for _, part := range vmParts(1) {
		for _, step := range part.steps {
			if seen[step.name] {
				t.Errorf("two steps have the name %s", step.name)
			}
			seen[step.name] = true
			t.Logf("step vm/%s/%s", part.home, step.name)
		}
	}
}

// TestVM plays each step on one system. With LANJOBS_VM_ALL, it plays them on each Debian release with each network manager.
// LANJOBS_VM is a regular expression that chooses among names such as debian12/networkd/away/poweroff/1.
func TestVM(t *testing.T) {
	if os.Getenv("LANJOBS_VM") == "" {
		t.Skip("boots real machines, which is slow: make vm")
	}
	chosen, err := regexp.Compile(os.Getenv("LANJOBS_VM"))
	if err != nil {
		t.Fatalf("RUN must be a regular expression, as in make vm RUN=debian13/.*/sleep: %v", err)
	}
	rounds, err := strconv.Atoi(cmp.Or(os.Getenv("LANJOBS_ROUNDS"), "1"))
	if err != nil || rounds < 1 {
		t.Fatal("ROUNDS must be a number from 1 up, as in: make vm ROUNDS=10")
	}
	onlyHome := os.Getenv("LANJOBS_VM_ALL") == ""
	needVMTools(t)
	deb := sync.OnceValue(func() string { return buildDeb(t) })
	var played int
	var passed atomic.Int64
	t.Cleanup(func() { // after the parallel parts
		t.Logf("%d of %d steps have passed", passed.Load(), played)
		if int(passed.Load()) < played { // also if a part was skipped
			t.Fail()
		}
	})
	for _, part := range vmParts(rounds) {
		for _, system := range part.systems(t, onlyHome) {
			steps := slices.DeleteFunc(slices.Clone(part.steps), func(s vmStep) bool { return !chosen.MatchString(system.name() + "/" + s.name) })
			if len(steps) == 0 {
				continue
			}
			image, deb := system.release.image(t), deb()
			played += len(steps)
			t.Run(system.name(), func(t *testing.T) {
				t.Parallel()
				l, w := harness.LAN(t)
				c := &vmCluster{Lab: l, net: w, pc: newVM(w, image, system.manager, deb, max(part.cpus, 1)), system: system.release}
				c.form(part.others)
				for _, step := range steps {
					if c.play(step) {
						passed.Add(1)
					}
				}
			})
		}
	}
	if played == 0 {
		t.Errorf("RUN=%s chooses no step. Their names are like debian12/NetworkManager/away/poweroff/1, and only make vm-all has each on every system", chosen)
	}
}
