// Package transfer moves the files of jobs between machines. It downloads the inputs of attempts, and makes a second copy of each result and
// each submitted file. The cluster records names and checksums, and package filestore stores the contents. There is no index of which machine
// has which file, so a machine that needs a file asks all others.
//
//	Service    assembles the parts, and serves the API and other machines
//	Attempts   fills the directory of an attempt, and saves its results
//	fetcher    gets files from other machines
//	sender     sends files to a few machines at a time
//	copier     makes second copies, and replaces lost ones
//	offers     lists the local input files that this machine's owner lets other machines read
//
// # When something fails
//
//	connection breaks, or is silent for 60 s   the download continues, from another machine if one has the file
//	wrong checksum                             the download is deleted, and all machines check their copies
//	no machine that answers has the file       the shard is released without using up an attempt, and tried again after 30 s
//	an input file changes while it is read     the shard is released and tried again after a minute
//	disk full, or a forbidden file name        the shard goes to another machine
//	no other machine takes the second copy     one copy is enough for now; the copier tries again every minute
//	the lease is lost while results are saved  the ledger refuses the results, and the files are cleaned up later
package transfer
