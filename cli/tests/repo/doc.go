// Package repo reads the repository for the tests in the folders beside it: its files, its functions, and the laws of docs/internals/laws.md. It is
// not a part of the program.
package repo
