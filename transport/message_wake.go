package transport

import "lanjobs/task"

// These calls concern the machines that lanjobs may wake.
const (
	MethodWakePlan Method = "wake-plan" // to the leader: how the caller can be woken, and when it is needed
	MethodCalled   Method = "called"    // tells a machine that the caller has sent it Wake-on-LAN packets
	// MethodWakeFully tells a machine that a person has had it woken. A Mac then ends the dark wake that the packets have caused.
	MethodWakeFully Method = "wake-fully"
)

// WakePlanRequest tells the leader how the caller's machine can be woken.
type WakePlanRequest struct {
	Incarnation uint64
	Report      task.WakeReport
}

// WakePlanReply tells a machine when the cluster needs it.
type WakePlanReply struct {
	Now  task.Moment // the cluster's time
	Runs []task.Run  // the next runs for which the machine must be awake, the earliest first
	Done bool        // lanjobs has woken the machine, and needs it no longer
}

// CalledRequest says how long ago the caller sent Wake-on-LAN packets.
type CalledRequest struct{ Ago task.Millis }
