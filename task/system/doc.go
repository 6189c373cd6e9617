// Package system has no code. Its packages help with goroutines and operating systems, and know nothing of jobs.
//
//	async        wakes goroutines that wait for a change; queues for background work; growing pauses
//	services     starts and stops the background parts of a node
//	sysclock     the clocks of this machine, which other packages get as a task.Clock
//	reading      asks the system so that a call which hangs stops nobody, and keeps the failures for lanjobs doctor
//	fsync        makes files and their names survive a power cut, with few flushes on a Mac
//	fileop       renames and deletes files, and tries again while Windows says that one is in use
//	bytelock     reads files in which another program has locked bytes, which Windows refuses at first
//	localsock    connects the processes of one user: a Unix socket, or a port with secrets where Windows has none
//	power        keeps the machine awake, warns before a sleep or shutdown, reads the battery, sets the alarm, and asks for a sleep
//	umask        gives a task the umask of its caller
//	firewall     says how to open a port on each system
//	mswin        how Windows finds and starts programs: the PATH, stubs, network folders, and an administrator's rights
//	macos        a Mac's permissions, the stubs of its developer tools, and Time Machine
//
// For tests, systemtest knows the differences between operating systems, fsync/fsynctest imitates a Mac's drive, power/logindtest
// imitates systemd-logind, and mswin/mswintest the calls of Windows.
package system
