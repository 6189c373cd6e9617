// Package screen prints the output of commands as tables, JSON or YAML, and implements --watch.
//
// On a narrow terminal, long table cells are wrapped, never truncated. The package also filters control sequences from the output of tasks. It
// sends no requests. If standard output cannot be written, the command fails.
package screen
