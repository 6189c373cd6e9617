// Package submit has the command submit, and the Submitter with which it and lanjobs run hand jobs to the cluster.
//
// Only command.go reads flags. If the cluster refuses one job of several, the others are still submitted, and the first refusal sets the
// exit code. A request that has no answer is repeated with the same id, so no job is submitted twice.
package submit
