package service

import (
	"errors"
	"slices"
	"strings"
)

// LocalSystem is the account of a Windows service for which no other was chosen. It has all rights on the PC.
const LocalSystem = "LocalSystem"

// IsLocalSystem reports whether a name is one of those that Windows has for LocalSystem.
func IsLocalSystem(account string) bool {
	return slices.Contains([]string{"localsystem", `.\localsystem`, "system", `nt authority\system`}, strings.ToLower(account))
}

// newDescription is that of a Windows service that is installed for the first time. UAC does not take an administrator's rights from a
// service, so its node does that for tasks. The description records this choice, because it lasts exactly as long as the service, only an
// administrator can change it, and released versions look only at its beginning.
const newDescription = Mark + ". Unless it runs as LocalSystem, its tasks have no administrator's rights."

// restrictsTasks reports whether a Windows service runs tasks without the rights of an administrator. One that an earlier version has
// installed keeps its rights.
func restrictsTasks(description, account string) bool {
	return description == newDescription && !IsLocalSystem(account)
}

// HasPassword reports whether a Windows service needs a password to run as an account. Windows itself logs on its own accounts, and the
// managed accounts of a domain, whose names end with $.
func HasPassword(account string) bool {
	lower := strings.ToLower(account)
	return !IsLocalSystem(account) && !strings.HasPrefix(lower, `nt authority\`) && !strings.HasPrefix(lower, `nt service\`) && !strings.HasSuffix(account, "$")
}

// LogOner is a Manager whose services log on with a password.
type LogOner interface {
	// LogOn tries the user and password of a Spec. If the user lacks the right "Log on as a service", it grants that right.
	LogOn(Spec) (granted bool, err error)
}

// ErrShutdown is the cause with which Managed cancels its context when Windows shuts down.
var ErrShutdown = errors.New("the system is shutting down")

// ErrWrongPassword is returned by LogOn.
var ErrWrongPassword = errors.New("the password is wrong")
