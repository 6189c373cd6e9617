package task

import (
	"cmp"
	"slices"
)

// Turn says when an attempt may start that waits in the Line of its machine.
type Turn struct {
	Width int  `json:"width"` // how many attempts of the line may run at once
	Until Boot `json:"until"` // the attempt is given back if it still waits at this time
}

// Line holds prepared attempts that wait for a slot (see Ahead), and counts those of them that run. It belongs to whoever starts the
// processes, so that one follows the other at once. The zero value is empty.
type Line struct {
	waiting []waiter // by fence
	running []Fence
	width   int
	newest  Fence // the attempt that has set width
}

type waiter struct {
	fence Fence
	until Boot
}

// Join adds an attempt, and returns those that start now. Attempts may arrive in any order; the width of the newest counts.
func (l *Line) Join(f Fence, t Turn) (start []Fence) {
	if f > l.newest || len(l.waiting)+len(l.running) == 0 {
		l.newest, l.width = f, t.Width
	}
	at, _ := slices.BinarySearchFunc(l.waiting, f, func(w waiter, f Fence) int { return cmp.Compare(w.fence, f) })
	l.waiting = slices.Insert(l.waiting, at, waiter{f, t.Until})
	return l.advance()
}

// Ended frees the slot of an attempt, and returns those that start now. It ignores an attempt that has no slot of the line.
func (l *Line) Ended(f Fence) (start []Fence) {
	l.running = slices.DeleteFunc(l.running, func(r Fence) bool { return r == f })
	return l.advance()
}

func (l *Line) advance() (start []Fence) {
	for len(l.waiting) > 0 && len(l.running) < l.width {
		start = append(start, l.waiting[0].fence)
		l.running, l.waiting = append(l.running, l.waiting[0].fence), l.waiting[1:]
	}
	return start
}

// Withdraw removes an attempt that waits, and reports whether it did wait.
func (l *Line) Withdraw(f Fence) bool {
	before := len(l.waiting)
	l.waiting = slices.DeleteFunc(l.waiting, func(w waiter) bool { return w.fence == f })
	return len(l.waiting) < before
}

// Overdue returns the attempts that have waited too long. The caller withdraws them.
func (l *Line) Overdue(now Boot) (late []Fence) {
	for _, w := range l.waiting {
		if now >= w.until {
			late = append(late, w.fence)
		}
	}
	return late
}

// Waiting returns how many attempts wait.
func (l *Line) Waiting() int { return len(l.waiting) }
