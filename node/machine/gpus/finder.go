package gpus

import (
	"cmp"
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
	"lanjobs/task/system/async"
	"lanjobs/task/system/reading"
)

// lookEvery is how often a Finder looks again while GPUs may still appear. A driver may be loaded after the node has started.
const lookEvery = time.Minute

// System has the sources from which GPUs are found.
type System struct {
	SMI      func(context.Context) (output string, err error) // runs nvidia-smi
	KFD      fs.FS                                            // the folder kfdNodes; nil unless the system is Linux
	DRM      fs.FS                                            // the folder drmDevices; nil unless the system is Linux
	MemoryMB int                                              // the memory of the machine
	AppleMB  int                                              // the memory of a Mac with Apple silicon; 0 on other machines
	Reader   *reading.Reader                                  // reads KFD and DRM, which hang with their driver; may be nil
}

// ThisSystem returns the sources of this machine.
func ThisSystem() System {
	s := System{SMI: runSMI, Reader: reading.Process}
	if runtime.GOOS == "linux" {
		s.KFD, s.DRM = os.DirFS(kfdNodes), os.DirFS(drmDevices)
	}
	if v, err := reading.Ask(context.Background(), s.Reader, "the memory", mem.VirtualMemoryWithContext); err == nil {
		s.MemoryMB = int(v.Total >> 20)
	}
	if runtime.GOOS == "darwin" && runtime.GOARCH == "arm64" {
		s.AppleMB = s.MemoryMB
	}
	return s
}

// Found is the result of one look for GPUs.
type Found struct {
	Choice  Choice
	All     []task.GPU // the GPUs of the vendor that Choice names, or else of the vendor of the best GPU
	Offered []task.GPU // those of All that Choice names
	Missing []int      // the indexes that Choice names, and that no GPU has
	Others  []task.GPU // the GPUs of other vendors
	Notes   []string   // why a vendor has no GPU
	// Broken means that nvidia-smi is installed but lists no GPU, so there probably is one.
	Broken bool
	// Slow means that nvidia-smi has not answered in time. Broken is set too.
	Slow bool
}

// Describe adds the offered GPUs to the description that a node sends to the leader.
func (f *Found) Describe(i *task.NodeInfo) {
	i.GPUs, i.GPUsOff = f.Offered, len(f.Offered) == 0 && f.Choice != "" && f.Choice != Auto
}

// CheckChoice returns an error if the owner has chosen a GPU or a vendor that was not found.
func (f *Found) CheckChoice() error {
	vendor, _, _ := f.Choice.parse()
	var lacks string
	switch {
	case vendor != "" && len(f.All) == 0:
		lacks = "GPU of that vendor"
	case len(f.Missing) > 0:
		lacks = fmt.Sprint("GPU ", f.Missing[0])
	default:
		return nil
	}
	var has string
	switch {
	case len(f.All) > 0:
		has = "It has " + List(f.All) + ". --gpus takes the numbers of GPUs, not how many"
	case len(f.Others) > 0:
		has = strings.Join(append([]string{"It has " + List(f.Others)}, f.Notes...), "; ")
	default:
		has = "No GPU was found: " + strings.Join(f.Notes, "; ")
	}
	if len(f.Others) > 0 {
		has += ". For the GPUs of another vendor: --gpus " + string(f.Others[0].Vendor)
	}
	return fmt.Errorf("--gpus %s: this machine has no %s. %s", f.Choice, lacks, has)
}

// List names GPUs with their indexes: "GPU 0 (NVIDIA RTX A2000, 6Gi), GPU 1 (…)".
func List(cards []task.GPU) string {
	return strings.Join(task.Map(cards, func(g task.GPU) string { return fmt.Sprintf("GPU %d (%s)", g.Index, g) }), ", ")
}

// Finder looks for the GPUs of a machine, and remembers what it has found.
type Finder struct {
	system  System
	choice  Choice
	clock   task.Clock
	found   atomic.Pointer[Found]
	smiRuns chan struct{} // holds a value while nvidia-smi runs
}

// Find returns a Finder that has looked once. That takes at most smiTimeout for each vendor.
func Find(ctx context.Context, system System, choice Choice, clock task.Clock) *Finder {
	system.Reader = cmp.Or(system.Reader, reading.New(clock))
	f := &Finder{system: system, choice: choice, clock: clock, smiRuns: make(chan struct{}, 1)}
	f.look(ctx, smiTimeout)
	return f
}

// Found returns the result of the latest look. The caller must not modify it.
func (f *Finder) Found() *Found { return f.found.Load() }

// Run looks again every minute while GPUs may still appear, until ctx ends. Nobody waits for these looks, so they are patient.
func (f *Finder) Run(ctx context.Context) error {
	if f.Found().Slow {
		f.look(ctx, smiPatience)
	}
	for async.Sleep(ctx, f.clock, lookEvery) {
		if found := f.Found(); len(found.All) == 0 || found.Broken {
			f.look(ctx, smiPatience)
		}
	}
	return nil
}

// look finds the GPUs, and waits for nvidia-smi for at most limit.
func (f *Finder) look(ctx context.Context, limit time.Duration) {
	found := &Found{Choice: f.choice}
	defer f.found.Store(found)
	vendor, indexes, err := f.choice.parse()
	if f.choice == None || err != nil {
		return
	}
	var cards []card
	add := func(more []card, err error) {
		if err != nil {
			found.Notes = append(found.Notes, err.Error())
		}
		cards = append(cards, more[:min(len(more), task.MaxGPUs)]...)
	}
	if mb := f.system.AppleMB; mb > 0 { // macOS lets the GPU use about two thirds of the memory
		add([]card{{Vendor: task.GPUApple, ID: "0", Name: "Apple silicon", MemoryMB: mb / 3 * 2}}, nil)
	} else {
		output, failure := f.askSMI(ctx, limit)
		nvidia, err := nvidiaCards(output, failure, f.system.MemoryMB)
		add(nvidia, err)
		matters := vendor == "" || vendor == task.GPUNvidia
		found.Broken = matters && err != nil && !errors.Is(err, errNoSMI)
		found.Slow = matters && errors.Is(err, errSMIHung)
	}
	if f.system.KFD != nil {
		add(reading.AskWithin(ctx, f.system.Reader, smiTimeout, "AMD's GPU driver", func(context.Context) ([]card, error) {
			return amdCards(f.system.KFD, f.system.DRM)
		}))
	}
	if found.Slow { // a discrete GPU is about to appear, and its tasks must not go to an integrated GPU meanwhile
		cards = slices.DeleteFunc(cards, func(c card) bool { return c.integrated })
	}
	found.choose(cards, vendor, indexes)
}

// askSMI runs nvidia-smi, but does not wait for its end after limit: a process that is stuck in a driver cannot be killed.
func (f *Finder) askSMI(ctx context.Context, limit time.Duration) (string, error) {
	hung := fmt.Errorf("%w within %s", errSMIHung, limit)
	timer := f.clock.NewTimer(limit)
	defer timer.Stop()
	select {
	case f.smiRuns <- struct{}{}:
	case <-timer.C():
		return "", hung
	case <-ctx.Done():
		return "", hung
	}
	ctx, kill := context.WithCancel(ctx)
	defer kill()
	var output string
	ended := make(chan error, 1)
	go func() {
		var err error
		output, err = f.system.SMI(ctx)
		<-f.smiRuns
		ended <- err
	}()
	select {
	case err := <-ended:
		return output, err
	case <-timer.C():
	case <-ctx.Done():
	}
	return "", hung
}
