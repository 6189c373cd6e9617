package users

import (
	"cmp"
	"slices"
)

// maxMacGroups is how many groups xnu lets a process have, including its primary group (setgroups1 in kern_prot.c).
const maxMacGroups = 16

// groupsOn returns the groups that a process of the user gets on a system, and those of the others that may own files.
func (u *User) groupsOn(goos string) (kept, lost []uint32) {
	if goos != "darwin" {
		return u.Groups, nil
	}
	others := slices.DeleteFunc(slices.Clone(u.Groups), func(gid uint32) bool { return gid == u.GID })
	slices.SortStableFunc(others, func(a, b uint32) int { return cmp.Compare(rank(a), rank(b)) })
	all := append([]uint32{u.GID}, others...) // xnu keeps the primary group in the first place, and setgid would overwrite another one there
	n := min(len(all), maxMacGroups)
	return all[:n:n], slices.DeleteFunc(all[n:], isServiceGroup)
}

func rank(gid uint32) int {
	if isServiceGroup(gid) {
		return 1
	}
	return 0
}

// isServiceGroup reports whether a group of macOS only grants the use of a service, such as _lpadmin or com.apple.access_ssh. Those lie
// between admin and the groups that people create.
func isServiceGroup(gid uint32) bool {
	const admin, firstCreated = 80, 500
	return gid > admin && gid < firstCreated
}
