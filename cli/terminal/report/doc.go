// Package report decides what a person sees of the facts that a command reports. It is the only writer of lanjobs' own lines on standard
// error, besides questions and the final error.
//
// There are two audiences. A terminal gets the calm form, which has no details. A log, and a terminal with --verbose, get every fact.
// With --quiet, only warnings and failures are printed. A command that fails says why, because cron mails only what is printed.
//
// In the calm form, progress disappears when it is over, a failure is told once for each cause, and delivered files and standing conditions
// are counts in the closing line.
//
// A hint is an optional next step. A remedy belongs to an error or to a fact about data, stays in its sentence, and is never dropped. In the
// calm form a command ends with at most one hint, the likeliest step, and with none if its last advice is a remedy. Where several parts of
// a command offer steps, they ask Reporter.Hint, and the first wins.
//
// The package does not know what a command does. A line that cannot be written is lost, because standard error is the last place to say so.
package report
