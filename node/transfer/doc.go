// Package transfer moves the files of jobs between machines: it brings an attempt its inputs, and gives each result and each file of a job a
// second copy. The ledger knows names and sums; package filestore has the contents. Nobody keeps a list of which machine has which file: a
// machine that needs one asks all others.
//
//	Service    puts the parts together, and answers the API and other machines
//	Attempts   fills the directory of an attempt, and saves its results
//	fetcher    gets files from other machines
//	sender     serves them, to a few machines at a time
//	copier     has second copies made, and replaces lost ones
//	offers     the original files that the owner of this machine lets others read
//
// # When something fails
//
//	connection breaks, or is silent for 60 s   the download continues, from another machine if one has the file
//	wrong sum                                  the download is deleted, and all machines check their copies
//	no machine that answers has the file       the shard is given back without using up an attempt, and tried again after 30 s
//	an original changes while it is read       the same, after a minute
//	no room, or a name that is not allowed     the shard goes to another machine
//	no other machine takes the second copy     one copy is enough for now; the copier tries again every minute
//	the lease is lost while results are saved  the ledger refuses them, and they become cache
package transfer
