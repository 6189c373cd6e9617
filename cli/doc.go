// Package cli reads a command line, runs its command and returns the exit code.
//
// It contains the command tree, help (topics), shell completion (completion) and the manual page. The commands are in the folder commands:
//
//	run        lanjobs run
//	submit     lanjobs submit; it also hands the jobs of run to the cluster
//	jobs       stored jobs, schedules and queues
//	crontab    schedule import: the rules of cron, and a job file for each line
//	machines   status, ps, ui, doctor and node
//	selftest   doctor --test: one ordinary job for each machine
//	nodeadmin  the local node: init, join, serve, service, backup and others
//	upgrade    lanjobs upgrade: finds, checks and sends the programs
//	access     tokens, approvals and logins
//	alerts     alerts, their rules and their channels
//	intask     the commands for a running task
//
// The other folders have what the commands use. Each may import only those below it in this list:
//
//	jobwork    loads job files (loader), checks scripts for Slurm (sbatch), shows running jobs (follow), waits for their end (await),
//	           and ties them to a command (attach)
//	guess      suspects mistakes in job files and typed lines; for the latter, it reads the request of commands/run
//	files      uploads and downloads (transfer), run --sync (syncer), what was delivered (receipts), and cutting standard input (blocks)
//	command    what a command is, and what it gets when it runs
//	localnode  starts this machine's node (host), installs it as a service (service), and looks up host names on a Mac (resolver)
//	client     connects to a node by socket or login, and retries during elections
//	terminal   tables and colours (screen), what a person is told (report), and exit codes (exit)
//	system     what Unix and Windows do differently
//	video      the converter behind lanjobs task video
//
// Two folders are not a part of the program: tests, and packaging, which makes the version, the archives and the deb and rpm packages.
// The tests that run commands on a fake machine are in tests/commands.
//
// Commands read and change a running cluster through the HTTP API, and never touch the ledger. For work on this machine, such as starting a
// node, reading its data folder or serving the dashboard, they also use packages of node/. Tests replace the functions in host.Nodes.
//
// Commands write data to standard output, and hints and errors to standard error, so that id=$(lanjobs submit FILE) works.
//
// If a command is interrupted it exits, and jobs keep running (exit code 130; 8 after --timeout).
package cli
