package identity

import (
	"fmt"

	"golang.org/x/sys/windows"
)

// restrictFolder limits access to a folder and its contents to the current user, Administrators and SYSTEM.
func restrictFolder(dir string) error {
	user, err := windows.GetCurrentProcessToken().GetTokenUser()
	if err != nil {
		return fmt.Errorf("restrict access to %s: %w", dir, err)
	}
	descriptor, err := windows.SecurityDescriptorFromString("D:P(A;OICI;FA;;;" + user.User.Sid.String() + ")(A;OICI;FA;;;BA)(A;OICI;FA;;;SY)")
	if err != nil {
		return fmt.Errorf("restrict access to %s: %w", dir, err)
	}
	list, _, err := descriptor.DACL()
	if err == nil {
		err = windows.SetNamedSecurityInfo(dir, windows.SE_FILE_OBJECT, windows.DACL_SECURITY_INFORMATION|windows.PROTECTED_DACL_SECURITY_INFORMATION, nil, nil, list, nil)
	}
	if err != nil {
		return fmt.Errorf("restrict access to %s: %w", dir, err)
	}
	return nil
}

// SharedWith returns the accounts that can access a folder besides its owner, Administrators and SYSTEM. It returns nil if the access list is
// unreadable.
func SharedWith(dir string) []string {
	descriptor, err := windows.GetNamedSecurityInfo(dir, windows.SE_FILE_OBJECT, windows.OWNER_SECURITY_INFORMATION|windows.DACL_SECURITY_INFORMATION)
	if err != nil {
		return nil
	}
	owner, _, err := descriptor.Owner()
	if err != nil || owner == nil {
		return nil
	}
	return sharedWith(descriptor.String(), owner.String())
}
