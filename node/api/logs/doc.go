// Package logs reads and searches the output of attempts for the API. It asks the machine that ran an attempt. If that one does not answer, it
// asks others for a copy, and says what may be missing.
package logs
