package host

import (
	"os/exec"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/shirou/gopsutil/v4/mem"

	"lanjobs/task"
	"lanjobs/task/power"
	"lanjobs/transport/discovery"
	"lanjobs/transport/identity"
)

// How long readings are cached. On some systems, reading the battery state starts a program.
const (
	loadEvery    = 5 * time.Second
	batteryEvery = 15 * time.Second
	cardsEvery   = 30 * time.Second
)

// shells are those that a job file may name.
var shells = []string{"sh", "bash", "zsh", "pwsh", "cmd", "python3"}

// Host is this machine.
type Host struct {
	clock task.Clock
	free  func() uint64 // bytes on the disk of the data folder, 0 while they are not known
	about func() task.NodeInfo
	// limits says how the limits of job files are enforced; nil until SetLimits.
	limits atomic.Pointer[string]

	mu      sync.Mutex // guards all below
	cpu     cpuMeter
	load    kept[task.Load]
	battery kept[battery]
	cards   kept[[]string]
}

type battery struct{ has, used bool }

// kept is a cached reading with its time on the awake clock.
type kept[T any] struct {
	value T
	at    time.Duration
	read  bool
}

func (k *kept[T]) get(now, every time.Duration, read func() T) T {
	if !k.read || now-k.at >= every {
		k.value, k.at, k.read = read(), now, true
	}
	return k.value
}

// New returns this machine. free returns the free bytes on the disk of the data folder, 0 while they are not known.
func New(clock task.Clock, free func() uint64) *Host {
	h := &Host{clock: clock, free: free}
	h.about = sync.OnceValue(h.readAbout)
	return h
}

// SetLimits notes how the limits of job files are enforced here, as in task.NodeInfo.
func (h *Host) SetLimits(text string) { h.limits.Store(&text) }

// Info describes the machine's hardware and system.
func (h *Host) Info() task.NodeInfo {
	i := h.about()
	if limits := h.limits.Load(); limits != nil {
		i.Limits = *limits
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	i.MACs = h.cards.get(h.clock.Awake(), cardsEvery, func() []string {
		table, err := discovery.SystemInterfaces()
		if err != nil {
			return h.cards.value
		}
		return discovery.WakeMACs(table)
	})
	return i
}

func (h *Host) readAbout() task.NodeInfo {
	i := task.NodeInfo{OS: runtime.GOOS, Arch: runtime.GOARCH, CPUs: runtime.NumCPU(), Host: identity.MachineFingerprint()}
	i.Laptop = h.readBattery().has
	if v, err := mem.VirtualMemory(); err == nil {
		i.MemoryMB = int(v.Total >> 20)
	}
	for _, s := range shells {
		_, err := exec.LookPath(s)
		if err != nil && s == "pwsh" { // Windows PowerShell is good enough
			_, err = exec.LookPath("powershell")
		}
		if err == nil {
			i.Shells = append(i.Shells, s)
		}
	}
	return i
}

// Load returns how busy the machine is.
func (h *Host) Load() task.Load {
	h.mu.Lock()
	l := h.load.get(h.clock.Awake(), loadEvery, func() task.Load {
		l := task.Load{CPU: h.cpu.busy()}
		if v, err := mem.VirtualMemory(); err == nil {
			l.MemFreeMB = int(v.Available >> 20)
		}
		return l
	})
	h.mu.Unlock()
	l.DiskFreeMB, l.Battery = int(h.free()>>20), h.OnBattery()
	return l
}

// OnBattery reports whether the machine runs on its battery.
func (h *Host) OnBattery() bool { return h.readBattery().used }

// readBattery asks a machine without a battery only once: batteries do not come and go while it runs.
func (h *Host) readBattery() battery {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.battery.read && !h.battery.value.has {
		return h.battery.value
	}
	return h.battery.get(h.clock.Awake(), batteryEvery, func() (b battery) {
		b.has, b.used = power.Battery()
		return b
	})
}
