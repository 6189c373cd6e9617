// Package transfer uploads the input files of a job from the user's folder, and downloads its results. It knows the cluster only by its
// API. Both directions resume after an interruption.
//
// All results and reports pass through group.go, which decides about a bounded group (write.go), downloads it into hidden files
// (download.go, drafts.go), syncs those, and only then gives them their names. policy.go decides whether they may replace an existing
// file, history.go knows whether lanjobs has delivered that file, and replace.go calls replaced.Replace, which keeps a backup. inplace.go
// recognises an input that the job itself has replaced. obsolete.go removes the files that a result folder no longer has.
//
// To deliver a file is to download it and give it its final name. An input is any file that the job sends. The sources of a result are the
// inputs that it is made from: the files of its item, and CommonSources. The manifest is the on-disk state of --sync (package syncer).
//
// Uploads always use the API, also on the same machine, and never a file system clone. So there is one code path, with the user's
// permissions. The command submit waits for the second copy instead of estimating its time: a user who closes the lid after a wrong
// estimate loses the night.
package transfer
