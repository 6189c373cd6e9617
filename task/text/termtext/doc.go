// Package termtext makes a task's output safe to show. Programs write for a terminal, so their output has escape sequences, and lines that
// overwrite themselves.
//
// Cleaner is the only code that parses escape sequences. Terminals get its result, pages use Spans, and tables and messages use Plain.
// Output that goes to a file or a pipe is data, and never passes through this package.
package termtext
