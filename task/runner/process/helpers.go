package process

// This file lists the programs that tasks leave behind without meaning to.

// gnupgAgents are the daemons that gpg starts when it needs them.
var gnupgAgents = []string{"gpg-agent", "dirmngr", "keyboxd", "scdaemon"}

// otherHelpers serve only the task that has started them.
var otherHelpers = []string{"sleep", "ssh-agent", "dbus-daemon", "dbus-launch"}
