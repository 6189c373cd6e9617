// Package transfer moves the files of jobs between machines. It downloads the inputs of attempts, and makes a second copy of each result and
// each submitted file. The cluster records names and checksums, and package filestore stores the contents. There is no index of which machine
// has which file, so a machine that needs a file asks others.
//
//	Service    assembles the parts, and serves the API and other machines
//	Attempts   fills the directory of an attempt, and saves its results
//	Room       shares the free disk space among attempts and copies
//	fetcher    gets files from other machines
//	sources    chooses from whom to download, and avoids machines that are busy or were slow
//	searcher   finds who has a file
//	askers     introduces the machines that want the same large file to each other
//	sender     sends files to a few machines at a time
//	copier     makes second copies, one for the small results of several tasks, and replaces lost ones
//	offers     lists the local input files that this machine's owner lets other machines read
//
// # When something fails
//
//	connection breaks, or is silent for 60 s   the download continues, from another machine if one has the file
//	a kept connection fails, or is silent      after at most 3 s the request is repeated on a new one
//	wrong checksum                             the download is deleted, and its senders check their copies
//	a keeper runs, but does not answer         the download is retried for 20 s, which outlasts a new firewall
//	no machine that answers has the file       the shard is released without using up an attempt, and tried again after 30 s
//	an input file changes while it is read     the shard is released and tried again after a minute
//	unfetched results fill the disk            attempts wait, and say what to type
//	disk full, or a forbidden file name        the shard goes to another machine
//	no other machine takes the second copy     one copy is enough for now; the copier tries again every minute
//	a machine fails to take a second copy      it is asked last, and after 90 s in vain not at all, until it passes a test in the background
//	the lease is lost while results are saved  the ledger refuses the results, and the files are cleaned up later
//
// # The way of a file
//
// The command submit uploads the files of a job to the machine that it talks to, the home of the job (cli/files/transfer). For shards.files the
// home only notes an offer: the list of originals that others may read there. A small original comes with the reply about its version.
//
// Before the runner starts a command, Attempts asks the leader for the inputs, finds out who has them, fetches them and puts them
// into the private directory. To the worker the attempt already runs, so its lease is renewed. Many small files enter the store only
// after that (memory.go).
//
// After exit 0 the results go into the store, and a second machine fetches them. fsm.PutResults records them under the fence. Only then
// does the runner report the exit. The guard keeps exit and directory until that report is accepted, so a restarted node repeats this step.
// After a failure, the files that match the results take the same way, but stay on one machine and count as cache.
//
// The files of a checkpoint take that way too, but fsm.Checkpoint records them, and the next checkpoint frees them (checkpoints.go).
//
// # Who is asked
//
// With up to ten machines, all are asked at once. In a larger cluster that would connect every machine to every other, so a machine asks
// in waves, and stops when it has found the files:
//
//  1. the machines that should have them: the home, the keepers of a result, or the machine that wants a second copy
//  2. its partners, with which it has exchanged files
//  3. the leader, which asks all others for it; the machine then asks the holders that the leader names
//  4. the machines that the leader has not heard; all, if the leader does not answer or is too old
//
// A copy counts only if its machine has confirmed it directly. A file is missing only after the last wave.
//
// A holder of a large file says whether it is busy, and names a few others that have asked for the file. A machine that must wait asks
// those too, so the number of sources about doubles in each round.
//
// # Decisions
//
//   - A slot stays taken while results are copied. Otherwise a fast machine on slow Wi-Fi would pile up results that have one copy.
//     The exception is the home of a job, if it must stay awake anyway (Attempts.mayCopyLater).
//   - Tasks share only the first try of a second copy. So a file that the keeper refuses costs no other task its copy.
//   - No task waits for a copy to a machine that has left the LAN. If there is no other machine, the copier makes that copy later.
//   - A machine without room gives the shard back, after a short wait if room is likely to come. Only that machine knows what it has, and
//     how much cache it can drop.
//   - The send buffer follows the speed of the connection (transport/pace.go). A fixed small one would be too large for several transfers
//     on a slow link.
package transfer
