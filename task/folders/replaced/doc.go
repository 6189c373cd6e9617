// Package replaced has Replace, the only function that overwrites or deletes a file of the user. It first keeps that file in
// .lanjobs-replaced, whose layout, below, is a stored format.
//
//	replace.go   keeps and then renames; it has all exceptions
//	folder.go    keeps a file that a command replaces, by a hard link unless it has other links
//	disks.go     finds the store on the file's own disk
//	workdir.go   keeps a file that a node replaces in a workdir, by a copy
//	obsolete.go  moves aside a file that nothing replaces, and removes emptied folders
//	store.go     gives each kept file its name
//	owner.go     notes who may let a kept file expire
//	expire.go    lists, counts and deletes kept files
//	space.go     compares them with the free space
//
// The callers decide whether a file may be replaced at all, and say which files are theirs. This package knows neither records nor jobs.
//
// Each note is an empty folder. So no program that counts or reads the kept files meets one, a note is never half written, and machines that
// share the disk need no lock.
//
// # Layout
//
//	DAY/PATH                            a kept file. DAY is as in 2026-03-04, then 2026-03-04.2 and so on, or "undated", which only 0 expires
//	DAY/.lanjobs-notes/ID.SIZE.OWNER/   who has kept it. ID stands for PATH. OWNER is "user", RECORD-SOURCES for a line with --sync, or
//	                                    timed-RESULTS-LINE-SECONDS for any other command with --keep-replaced
//	.lanjobs-disks/DIR/.lanjobs-replaced/   a pointer: DIR is on another disk, and has a store of its own
//	.lanjobs-notes/originals/           the user has been told that originals are kept here
//	.lanjobs-notes/ID.*/                notes of releases up to 0.13.0 in a workdir. They are ignored
//	SUM-NAME                            a file that 0.7.0 has kept in a workdir. It stays, like all that people put beside the days
//
// ID, RECORD, SOURCES, RESULTS, LINE and SUM are the first 16 digits of a SHA-256. A file whose size no longer fits its note never expires.
//
// # When something fails
//
//	a file cannot be kept     it stays in its place
//	the rename fails          the file is back in its place, and no longer kept. In a workdir, the copy stays
//	a power cut               the file is in its place, or kept, or both. A note without its file means nothing
//	two writers at once       each claims a name with an operation that only one can win
//	a note is lost            the file has no known owner, like those that 0.7.0 has kept
package replaced
