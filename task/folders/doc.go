// Package folders has no code. Its packages know the folders that lanjobs shares with its users.
//
//	share      shared folders: whether they are mounted, files that appear late, and two spellings of a name
//	listed     fingerprints of the files that a machine must have as the submitting one has them
//	folderitem a folder as the item of a task: its listing, its stamp, and the archive in which it travels
//	replaced   the only writer of .lanjobs-replaced
//	datadir    every name in a data folder; tells lanjobs' files from the user's
package folders
