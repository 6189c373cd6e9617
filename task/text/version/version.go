// Package version orders the versions of lanjobs by the rules of semantic versioning.
package version

import "golang.org/x/mod/semver"

// Valid reports whether v can be ordered, as 1.2.3 or 1.3.0-dev.20261226011631.0+e32bd0c5 can.
func Valid(v string) bool { return semver.IsValid("v" + v) }

// Compare returns a negative number if a is older than b, and a positive one if it is newer. The part after "+" does not count. A version
// that is not valid is older than all others.
func Compare(a, b string) int { return semver.Compare("v"+a, "v"+b) }

// Replaces reports whether a change from old to next is an upgrade. It is one if next is newer, or another build of the same commit.
func Replaces(next, old string) bool { return next != old && Valid(next) && Compare(next, old) >= 0 }

// HighestLevelAfter returns the highest feature level of a program that a node of a level accepts in an upgrade. A version mixes with the
// release before it, and each release raises the level by one at most.
func HighestLevelAfter(level int) int { return level + 1 }
