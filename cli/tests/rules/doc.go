// Package rules checks the rules of the repository: which package may import which, who may read a clock, that each law of
// laws.md names tests that exist, and that the links of the manual work.
package rules
