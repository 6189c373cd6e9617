package service

import _ "embed"

const networkManagerFolder = "/etc/NetworkManager"

// networkHook is the script that keeps NetworkManager's connections up until the node has handed over before a sleep.
const networkHook = networkManagerFolder + "/dispatcher.d/pre-down.d/50-" + Name

//go:embed networkmanager.sh
var networkHookText []byte

// holdNetwork writes networkHook if NetworkManager is installed.
func holdNetwork(h Host) error {
	installed := h.Exists(networkManagerFolder)
	if !installed || isForeign(h, networkHook) {
		return nil
	}
	return h.WriteFile(networkHook, networkHookText, 0o755)
}
