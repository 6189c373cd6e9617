// Package mutants breaks the laws of docs/internals/laws.md on purpose, and fails unless a test of the law notices. Run it with make mutants.
package mutants
