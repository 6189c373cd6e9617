// Package combinations plays each kind of job against each thing that a user does to a job, and judges what is delivered.
// Run it with make combinations; see README.md.
package combinations
