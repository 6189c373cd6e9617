package transfer

import (
	"context"
	"errors"
	"syscall"
	"time"

	"lanjobs/node/files/filestore"
	"lanjobs/task"
	"lanjobs/transport"
)

// This file has the part of Room that deals with tasks which write more than was booked. It implements runner.Room.

// Free returns the free bytes of the disk, and how many should stay free.
func (r *Room) Free() (free, floor int64, err error) {
	room, floor, err := r.store.Room()
	return room + floor, floor, err
}

// Evict deletes cached files until the reserve is free again, and reports whether it is.
func (r *Room) Evict(ctx context.Context) bool { return r.store.MakeRoom(ctx, 0) == nil }

// noteRefusal remembers if an error means that a file of an attempt did not fit.
func (r *Room) noteRefusal(fence task.Fence, err error) {
	if _, refused := errors.AsType[*filestore.NoRoomError](err); refused || errors.Is(err, syscall.ENOSPC) {
		r.update(fence, func(b *booking) { b.refused = true })
	}
}

// Refused reports whether the store had no room for a file of an attempt.
func (r *Room) Refused(fence task.Fence) (refused bool) {
	r.update(fence, func(b *booking) { refused = b.refused })
	return refused
}

// Overflowed notes that an attempt has run out of space with so many bytes in its directory. It reports whether this machine can give
// the next attempt more. That cannot go on for ever: the booking doubles until an attempt has the disk to itself.
func (r *Room) Overflowed(ctx context.Context, fence task.Fence, used int64) (more bool) {
	_, floor, _ := r.store.Room()
	booked := false
	r.update(fence, func(b *booking) {
		booked, b.overflowed = true, true
		switch st := b.stage; {
		case b.firstResult != "" && !st.batches[b.firstResult]: // the finished items stay finished, and leave the directory
			st.batches[b.firstResult], more = true, true
		case b.shared && !b.sole:
			st.overflow = max(st.overflow, 2*b.outputs, 2*used, floor)
			st.tooSmall = true
			more = true
		default:
			st.overflow = max(st.overflow, used)
			st.tooSmall = false
			st.outlier = true
		}
	})
	if booked {
		return more
	}
	ctx, cancel := transport.WithTimeout(ctx, r.Clock, 2*time.Second) // the reports of other attempts wait
	defer cancel()
	before := r.store.Size()
	_ = r.store.MakeRoom(ctx, used) // a task without files books nothing, but the cache may have been in its way
	return r.store.Size() < before
}
