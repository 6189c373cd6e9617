package task

import "strings"

// OnSleep says what happens to an attempt when its machine goes to sleep.
type OnSleep string

// The values of OnSleep.
const (
	OnSleepRelease OnSleep = "release" // the task is stopped and resumes from its checkpoint on another machine
	OnSleepKeep    OnSleep = "keep"    // the task continues after the sleep, unless its lease has ended
	OnSleepFinish  OnSleep = "finish"  // the machine is kept awake until the task ends, if the system allows that
)

// WentToSleep is the fixed text of an attempt that ended because its machine went to sleep. Such an attempt counts toward no retry limit.
const WentToSleep = "its machine goes to sleep"

// Slept reports whether an attempt was released because its machine went to sleep.
func (o Outcome) Slept() bool { return o.End == EndDrained && o.Message == WentToSleep }

// Awake says whether lanjobs keeps a machine awake. Load.Awake carries it as a fixed text.
type Awake struct {
	Kind   AwakeKind
	Detail string // what is prevented for AwakeHeld, the system's error for AwakeRefused, and the whole text for AwakeOther
}

// AwakeKind says whether a machine is kept awake, or why it is not.
type AwakeKind uint8

// The values of AwakeKind.
const (
	AwakeIdle      AwakeKind = iota // no task runs, and the machine could be kept awake
	AwakeHeld                       // the machine is kept awake now
	AwakeRefused                    // the system does not let lanjobs prevent sleep
	AwakeNever                      // the machine's owner has set --inhibit never
	AwakeOnBattery                  // the machine runs on its battery, and its owner has set --inhibit mains
	AwakeOther                      // the text is from a later version
)

var awakePrefixes = [...]string{
	AwakeHeld:      "prevents: ",
	AwakeRefused:   "cannot prevent sleep: ",
	AwakeNever:     "may sleep (--inhibit never)",
	AwakeOnBattery: "may sleep: on battery (--inhibit mains)",
	AwakeOther:     "",
}

// String returns the text for Load.Awake.
func (a Awake) String() string { return awakePrefixes[a.Kind] + a.Detail }

// ParseAwake reads the text of Load.Awake.
func ParseAwake(text string) Awake {
	if text == "" {
		return Awake{}
	}
	for kind := AwakeHeld; kind < AwakeOther; kind++ {
		if detail, ok := strings.CutPrefix(text, awakePrefixes[kind]); ok {
			return Awake{kind, detail}
		}
	}
	return Awake{AwakeOther, text}
}

// WakeReport is what a machine says about how it can be woken. The cluster keeps it while the machine sleeps. It is zero unless the owner
// has chosen --wake auto.
type WakeReport struct {
	Allowed  bool
	NoPacket string // why Wake-on-LAN cannot wake the machine; empty if it can
	NoAlarm  string // why it cannot set an alarm; empty if it can
	Battery  bool
	Woken    bool   // lanjobs has woken the machine, and will put it back to sleep
	Zone     int    // its time zone in seconds east of UTC, for the hours in which it yields
	Alarm    Moment // when its alarm rings, by the cluster's time; 0 if none is set
	Schedule string // the schedule for which the alarm is set
}

// How the cluster wakes a machine by Wake-on-LAN.
const (
	WakeTries = 3           // after so many tries the machine counts as not waking
	WakeWait  = 30 * Second // how long the machine has to answer each try
	WakeAgain = Hour        // how often a machine that does not wake gets one more try
)

// Settling is how long a machine may lack its network and its shares after it has woken.
const Settling = 90 * Second
