package users

import "context"

const usersSupported = false

func OwnerOf(string) *User { return nil }

func (*User) checkFolder(string) error { return nil }

// CanUse returns true, because tasks have no other user here.
func (*User) CanUse(context.Context, string, bool) bool { return true }
