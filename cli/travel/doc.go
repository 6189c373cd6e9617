// Package travel moves files between a person's folder and the cluster: it uploads the files of a job, and downloads its results. It knows
// the cluster only by its API. Both directions continue where they were interrupted.
package travel
