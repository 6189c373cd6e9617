package macos

import "lanjobs/task/text/paste"

// Since macOS 15, programs of root and the commands of an open Terminal or SSH session have the local network without asking. Others get
// EHOSTUNREACH. Apple's technical note TN3179 also exempts the daemons of launchd, but other projects have found that this does not hold
// for a daemon with a UserName, such as our service.

// LocalNetworkFix says how to give lanjobs the local network on a Mac. lanjobs never applies Apple's two settings itself, because they
// lift the protection for every program.
var LocalNetworkFix = "Allow lanjobs in System Settings > Privacy & Security > Local Network. " +
	"If it is not listed, macOS 15.5 and later can open a SUBNET, such as 192.168.1.0/24, to all programs. " +
	"Type these commands, and restart the Mac: " +
	paste.Command("sudo defaults write com.apple.network.local-network AllowedEthernetLocalNetworkAddresses -array-add SUBNET") + " · " +
	paste.Command("sudo defaults write com.apple.network.local-network AllowedWiFiLocalNetworkAddresses -array-add SUBNET")

// MayBlockCalls says that some Macs may be the reason why a machine is not reached. From outside, that looks like its firewall.
func MayBlockCalls(macs string) string {
	return "Or macOS keeps lanjobs on " + macs + " from the local network, which can also happen to the service"
}
