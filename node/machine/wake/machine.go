package wake

import "time"

// Machine is the hardware of a machine whose owner lets lanjobs wake it.
type Machine interface {
	// State must not block.
	State() State
	// SetAlarm makes the machine wake at a time of its own wall clock. It replaces the previous alarm, and the zero time sets none.
	SetAlarm(at time.Time) error
	// Called says that a member began to send Wake-on-LAN packets for this machine so long ago.
	Called(ago time.Duration)
	// MaySleep says whether the cluster can do without this machine. It is called every few seconds.
	MaySleep(may bool)
}

// State says how a machine can be woken, and whether lanjobs has woken it.
type State struct {
	NoPacket string // why Wake-on-LAN cannot wake it, such as "it is on Wi-Fi only"; empty if it can, or if that is not known. It gets packets anyway.
	NoAlarm  string // why it cannot set an alarm; empty if it can
	Woken    bool   // lanjobs has woken it, and will put it back to sleep
}
