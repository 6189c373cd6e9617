// Package exit owns the exit codes of lanjobs and the texts of its errors.
//
// Commands return errors and do not print them. Code returns the exit code for an error, and Explain returns the message for the user. An
// unknown error gets exit code 1.
package exit
