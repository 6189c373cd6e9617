// Package rules checks the rules of the repository: which package may import which, who may read a clock, and that each law of
// docs/RULES.md names tests that exist.
package rules
