// Package service installs and controls a system service with systemd, launchd or the Windows service control manager. It depends on no other
// package of lanjobs.
//
// The service manager restarts a crashed node after 2 seconds. It stops only the node's process, so running tasks survive a restart
// (KillMode=process, AbandonProcessGroup). It allows 90 seconds for a graceful shutdown. Unit files contain no network address, because
// addresses change.
//
// On Linux, the system service also gets a rule for polkit and a script for NetworkManager, which only root can install. On macOS it gets
// a rule for sudo if it may wake the machine. The node does not depend on the text of its unit to hand over, because upgrades leave the unit as it is.
//
// If the service manager rejects a unit, the error includes its message, and the previous unit file is restored. If the previous
// service was running, it is started again.
//
// There is no limit on restarts, but a node that has left its cluster exits with 3 and is not restarted. Before version 254, systemd cannot
// start the node in a sub-group of its unit. There, tasks still survive a restart, but resource limits are not enforced.
package service
