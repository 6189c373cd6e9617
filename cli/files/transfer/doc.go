// Package transfer moves files between a person's folder and the cluster: it uploads the files of a job, and downloads its results. It knows
// the cluster only by its API. Both directions continue where they were interrupted.
//
// All results and reports pass through write.go. policy.go decides whether they may replace a file, history.go says whose that file is, and
// replace.go hands it to replaced.Replace, which keeps it. inplace.go recognises an input that the job itself has replaced. obsolete.go removes
// the files that a result folder no longer has.
//
// Uploads always use the API, also on the same machine, and never a clone by the file system. So there is one path, with the rights of the
// person. The command submit waits for the second copy instead of estimating its time: a person who closes the lid after a wrong estimate
// loses the night.
package transfer
