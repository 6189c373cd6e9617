package service

import (
	"errors"
	"fmt"
	"strings"
	"unsafe"

	"golang.org/x/sys/windows"
)

var (
	advapi32            = windows.NewLazySystemDLL("advapi32.dll")
	logonUser           = advapi32.NewProc("LogonUserW")
	lsaOpenPolicy       = advapi32.NewProc("LsaOpenPolicy")
	lsaAddAccountRights = advapi32.NewProc("LsaAddAccountRights")
	lsaClose            = advapi32.NewProc("LsaClose")
)

// Constants of winbase.h and ntsecapi.h.
const (
	logonAsService      = 5
	policyCreateAccount = 0x010
	policyLookupNames   = 0x800
)

// LogOn implements LogOner. No user has the right by default. The Services window grants it too, but CreateService does not.
func (scm) LogOn(spec Spec) (granted bool, err error) {
	if err = tryLogOn(spec); errors.Is(err, windows.ERROR_LOGON_TYPE_NOT_GRANTED) {
		if err := grantServiceLogOn(spec.User); err != nil {
			return false, fmt.Errorf("cannot grant the right “Log on as a service”: %w", err)
		}
		granted, err = true, tryLogOn(spec)
	}
	if errors.Is(err, windows.ERROR_LOGON_FAILURE) {
		err = ErrWrongPassword
	}
	return granted, err
}

func tryLogOn(spec Spec) error {
	password, err := windows.UTF16PtrFromString(spec.Password)
	if err != nil {
		return ErrWrongPassword // it has a zero byte
	}
	var domain *uint16 // must be nil for user@domain
	name := spec.User
	if before, after, found := strings.Cut(name, `\`); found {
		domain, name = windows.StringToUTF16Ptr(before), after
	}
	var token windows.Token
	ok, _, err := logonUser.Call(uintptr(unsafe.Pointer(windows.StringToUTF16Ptr(name))), uintptr(unsafe.Pointer(domain)), uintptr(unsafe.Pointer(password)),
		logonAsService, 0, uintptr(unsafe.Pointer(&token)))
	if ok == 0 {
		return err
	}
	_ = token.Close()
	return nil
}

func grantServiceLogOn(account string) error {
	sid, _, _, err := windows.LookupSID("", strings.TrimPrefix(account, `.\`))
	if err != nil {
		return err
	}
	right, err := windows.NewNTUnicodeString("SeServiceLogonRight")
	if err != nil {
		return err
	}
	var attributes windows.OBJECT_ATTRIBUTES // unused, and must be zero
	var policy windows.Handle
	status, _, _ := lsaOpenPolicy.Call(0, uintptr(unsafe.Pointer(&attributes)), policyCreateAccount|policyLookupNames, uintptr(unsafe.Pointer(&policy)))
	if status == 0 {
		status, _, _ = lsaAddAccountRights.Call(uintptr(policy), uintptr(unsafe.Pointer(sid)), uintptr(unsafe.Pointer(right)), 1)
		_, _, _ = lsaClose.Call(uintptr(policy))
	}
	if status != 0 {
		return windows.NTStatus(status).Errno()
	}
	return nil
}
