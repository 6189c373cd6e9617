package identity

import "golang.org/x/sys/windows/registry"

// machineID returns the GUID that Windows generates during installation.
func machineID() string {
	// Use the 64-bit registry view even in a 32-bit binary, because the views may differ.
	k, err := registry.OpenKey(registry.LOCAL_MACHINE, `SOFTWARE\Microsoft\Cryptography`, registry.QUERY_VALUE|registry.WOW64_64KEY)
	if err != nil {
		return ""
	}
	defer k.Close()
	id, _, err := k.GetStringValue("MachineGuid")
	if err != nil {
		return ""
	}
	return id
}
