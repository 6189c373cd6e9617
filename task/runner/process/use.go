package process

import "time"

// Use is what some processes use together.
type Use struct {
	CPU    time.Duration // user and system time
	Memory int64         // bytes

	Reaped    int64 // the bytes that their ended children have touched, in sum; a huge page counts as a small one
	Processes int   // how many they are, if that is known
	Largest   int   // the pid of the one with the most memory, if that is known
}
