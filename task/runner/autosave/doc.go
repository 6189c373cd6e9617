// Package autosave implements checkpoint_every: it saves the checkpoint_files of a program that knows nothing of lanjobs.
//
// It owns the choice of the moment, and the local copy. It knows neither processes nor the network.
//
// # A save
//
// A Saver looks at the files several times in each period, because only their history tells a log from a state that is half written
// (history.go). When the period is over, a file has changed and none is half written, the guard holds the task still. The Saver looks once
// more, copies the changed files, and lets the task go on. Only then does it store the copies.
//
// After a stop it saves without a hold, by what the guard has seen at the signal (stop.go). It also names the files that the task has deleted
// then, which the earlier checkpoint would bring back (deleted.go).
//
// # When something fails
//
// The earlier checkpoint stays in each case.
//
//	the node dies or hangs      the guard ends the hold; a restarted node begins a new history
//	a stop during the copy      the guard ends the hold, and the copy is dropped
//	a yield freezes the task    nothing is saved, and the period stands still
//	no moment, no room          the job gets a warning, and the Saver keeps trying
//	no leader                   the copies wait, and the task runs
package autosave
