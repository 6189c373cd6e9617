package gpus

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/shirou/gopsutil/v4/mem"

	"lanjobs/task"
	"lanjobs/task/bell"
)

// lookEvery is how often a Finder looks again while cards may still appear. A driver may be loaded after the node has started.
const lookEvery = time.Minute

// System has the sources from which cards are found.
type System struct {
	SMI     func(context.Context) (output string, err error) // runs nvidia-smi
	KFD     fs.FS                                            // the folder kfdNodes; nil unless the system is Linux
	AppleMB int                                              // the memory of a Mac with Apple silicon; 0 on other machines
}

// ThisSystem returns the sources of this machine.
func ThisSystem() System {
	s := System{SMI: runSMI}
	if runtime.GOOS == "linux" {
		s.KFD = os.DirFS(kfdNodes)
	}
	if runtime.GOOS == "darwin" && runtime.GOARCH == "arm64" {
		if v, err := mem.VirtualMemory(); err == nil {
			s.AppleMB = int(v.Total >> 20)
		}
	}
	return s
}

// Found is the result of one look for cards.
type Found struct {
	Choice  Choice
	All     []task.GPU // the cards of the vendor of the largest one
	Offered []task.GPU // those of All that Choice names
	Missing []int      // the indexes that Choice names, and that no card has
	Others  []task.GPU // the cards of other vendors
	Notes   []string   // why a vendor has no card
	// Broken means that nvidia-smi is installed but lists no card, so there probably is one.
	Broken bool
}

// Describe adds the offered cards to the description that a node sends to the leader.
func (f *Found) Describe(i *task.NodeInfo) {
	i.GPUs, i.GPUsOff = f.Offered, len(f.Offered) == 0 && f.Choice != "" && f.Choice != Auto
}

// Lacking returns an error if the owner has chosen a card that was not found.
func (f *Found) Lacking() error {
	if len(f.Missing) == 0 {
		return nil
	}
	has := "No card was found: " + strings.Join(f.Notes, "; ")
	if len(f.All) > 0 {
		has = "It has " + List(f.All) + ". --gpus takes the numbers of cards, not how many"
	}
	return fmt.Errorf("--gpus %s: this machine has no card %d. %s", f.Choice, f.Missing[0], has)
}

// List names cards with their indexes: "card 0 (NVIDIA RTX A2000, 6Gi), card 1 (…)".
func List(cards []task.GPU) string {
	return strings.Join(task.Map(cards, func(g task.GPU) string { return fmt.Sprintf("card %d (%s)", g.Index, g) }), ", ")
}

// Finder looks for the cards of a machine, and remembers what it has found.
type Finder struct {
	system  System
	choice  Choice
	clock   task.Clock
	found   atomic.Pointer[Found]
	smiRuns atomic.Bool
}

// Find returns a Finder that has looked once. That takes at most smiTimeout.
func Find(ctx context.Context, system System, choice Choice, clock task.Clock) *Finder {
	f := &Finder{system: system, choice: choice, clock: clock}
	f.look(ctx)
	return f
}

// Found returns the result of the latest look. The caller must not modify it.
func (f *Finder) Found() *Found { return f.found.Load() }

// Run looks again every minute while cards may still appear, until ctx ends.
func (f *Finder) Run(ctx context.Context) error {
	for bell.Sleep(ctx, f.clock, lookEvery) {
		if found := f.Found(); len(found.All) == 0 || found.Broken {
			f.look(ctx)
		}
	}
	return nil
}

func (f *Finder) look(ctx context.Context) {
	found := &Found{Choice: f.choice}
	defer f.found.Store(found)
	if f.choice == None {
		return
	}
	if mb := f.system.AppleMB; mb > 0 { // macOS lets the card use about two thirds of the memory
		found.All = []task.GPU{{Vendor: task.GPUApple, ID: "0", Name: "Apple silicon", MemoryMB: mb / 3 * 2}}
	} else {
		cards, err := nvidiaCards(f.askSMI(ctx))
		found.add(cards, err)
		found.Broken = err != nil && !errors.Is(err, errNoSMI)
	}
	if f.system.KFD != nil {
		found.add(amdCards(f.system.KFD))
	}
	found.Offered, found.Missing = f.choice.of(found.All)
}

// add takes the cards of one more vendor, or the reason why it has none. A task can be told the cards of only one vendor.
func (f *Found) add(cards []task.GPU, err error) {
	if err != nil {
		f.Notes = append(f.Notes, err.Error())
		return
	}
	cards = cards[:min(len(cards), task.MaxGPUs)]
	if len(f.All) == 0 || largest(cards) > largest(f.All) {
		f.All, cards = cards, f.All
	}
	f.Others = append(f.Others, cards...)
}

// largest returns the memory of the largest of some cards. One of unknown size shares the machine's memory, so it counts as large.
func largest(cards []task.GPU) int {
	if slices.ContainsFunc(cards, func(g task.GPU) bool { return g.MemoryMB == 0 }) {
		return task.MaxResourceMB
	}
	return slices.MaxFunc(cards, func(a, b task.GPU) int { return a.MemoryMB - b.MemoryMB }).MemoryMB
}

// askSMI runs nvidia-smi, but does not wait for its end after smiTimeout: a process that is stuck in a driver cannot be killed.
func (f *Finder) askSMI(ctx context.Context) (string, error) {
	if f.smiRuns.Swap(true) {
		return "", errSMIHung
	}
	ctx, kill := context.WithCancel(ctx)
	defer kill()
	var output string
	ended := make(chan error, 1)
	go func() {
		var err error
		output, err = f.system.SMI(ctx)
		f.smiRuns.Store(false)
		ended <- err
	}()
	timer := f.clock.NewTimer(smiTimeout)
	defer timer.Stop()
	select {
	case err := <-ended:
		return output, err
	case <-timer.C():
	case <-ctx.Done():
	}
	return "", errSMIHung
}
