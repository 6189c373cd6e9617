// Package transfer moves files between a person's folder and the cluster: it uploads the files of a job, and downloads its results. It knows
// the cluster only by its API. Both directions continue where they were interrupted.
//
// All results and reports pass through write.go. policy.go decides what happens to a file in their place, and history.go says whose it is.
// inplace.go recognises an input that the job itself has replaced.
//
// Uploads always use the API, also on the same machine, and never a clone by the file system. So there is one path, with the rights of the
// person. The command submit waits for the second copy instead of estimating its time: a person who closes the lid after a wrong estimate
// loses the night.
package transfer
