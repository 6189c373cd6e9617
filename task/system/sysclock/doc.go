// Package sysclock reads the clocks of this machine: time since the boot with sleep, time without sleep, and the time of day.
//
// It is the only package that reads them; all others are given a task.Clock, so that tests have virtual time.
//
// Reading CLOCK_BOOTTIME on Linux needs a system call, so a reading is reused for half a millisecond of awake time.
package sysclock
