package process

import "time"

// Use is what some processes use together.
type Use struct {
	CPU    time.Duration // user and system time
	Memory int64         // bytes
}
