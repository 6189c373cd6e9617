// Package wake wakes machines for their work, and tells a woken machine when it may sleep again.
package wake
