//go:build !linux

package fuse

// Fuse is always nil on this system.
type Fuse struct{}

// Ties is always empty on this system.
type Ties struct{}

// Open returns nil.
func Open() (*Fuse, error) { return nil, nil }

func (*Fuse) NoteSleep()           {}
func (*Fuse) Times() Times         { return Times{} }
func (*Fuse) Set(Times) error      { return nil }
func (*Fuse) Tie(*Ties, int) error { return nil }
func (*Fuse) Kill(*Ties)           {}
func (*Fuse) Untie(*Ties)          {}
func (*Fuse) Release(*Ties)        {}
