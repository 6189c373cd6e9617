package host

import (
	"context"
	"os/exec"

	"lanjobs/task/runner/preflight"
	"lanjobs/task/system/macos"
	"lanjobs/task/system/power"
	"lanjobs/transport/discovery"
	"lanjobs/transport/identity"
)

// system has the calls of the operating system that a Host makes. Each may hang, and none runs twice at a time.
type system struct {
	fingerprint func(context.Context) (string, error)
	shells      func(context.Context) ([]string, error)
	cards       func(context.Context) (macs []string, err error)
	busy        func(context.Context) (cpus float64, err error)
	milliCPU    func(context.Context) (int, error)
	memory      func(context.Context) (memory, error)
	battery     func(context.Context) (battery, error)
}

func thisSystem() system {
	return system{
		fingerprint: plain(identity.MachineFingerprint),
		shells:      plain(installedShells),
		cards:       new(cardList).read,
		busy:        new(cpuMeter).busy,
		milliCPU:    plain(usableMilliCPU),
		memory:      readMemory,
		battery:     new(batteryMeter).read,
	}
}

// plain adapts a call that neither fails nor can be cancelled.
func plain[T any](read func() T) func(context.Context) (T, error) {
	return func(context.Context) (T, error) { return read(), nil }
}

// shells lists the shells that a job file may ask for.
var shells = []string{"sh", "bash", "zsh", "pwsh", "cmd", "python3"}

func installedShells() (found []string) {
	for _, s := range shells {
		_, err := macos.SystemStubs.LookPath(s, preflight.JobPath())
		if err != nil && s == "pwsh" { // Windows PowerShell can be used if pwsh is not installed
			_, err = exec.LookPath("powershell")
		}
		if err == nil {
			found = append(found, s)
		}
	}
	return found
}

// cardList remembers the addresses for Wake-on-LAN, because around a sleep the cards are down for a moment.
type cardList struct{ macs []string }

func (c *cardList) read(context.Context) ([]string, error) {
	table, err := discovery.SystemInterfaces()
	if macs := discovery.WakeMACs(table); err == nil && len(macs) > 0 {
		c.macs = macs
	}
	return c.macs, err
}

type battery struct{ has, used bool }

// batteryMeter asks a machine without a battery only once.
type batteryMeter struct{ hasNone bool }

func (m *batteryMeter) read(ctx context.Context) (b battery, err error) {
	if m.hasNone {
		return b, nil
	}
	b.has, b.used, err = power.Battery(ctx)
	m.hasNone = err == nil && !b.has
	return b, err
}
