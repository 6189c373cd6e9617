package fsm

import (
	"slices"
)

// This file has copy-on-write helpers for slices. They never modify their input, because snapshots and readers share the slices of the state.

// appendBounded appends v to a list and drops the oldest elements above the limit.
func appendBounded[T any](list []T, v T, limit int) []T {
	return append(slices.Clip(list[max(len(list)+1-limit, 0):]), v)
}

// withUpdated returns a copy of list in which the record at index i is replaced by a copy that change has modified.
func withUpdated[T any](list []*T, i int, change func(*T)) []*T {
	list = slices.Clone(list)
	list[i] = new(*list[i])
	change(list[i])
	return list
}

// without returns a copy of a list without the elements for which drop returns true.
func without[T any](list []T, drop func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(list), drop)
}

// withoutIndex returns a copy of a list without the element at index i.
func withoutIndex[T any](list []T, i int) []T { return slices.Concat(list[:i], list[i+1:]) }

// findFirst returns the first record that matches, or nil.
func findFirst[T any](list []*T, match func(*T) bool) *T {
	if i := slices.IndexFunc(list, match); i >= 0 {
		return list[i]
	}
	return nil
}
