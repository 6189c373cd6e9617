package task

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
