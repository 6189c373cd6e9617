// Package tests has no code. Its packages test the whole program and the repository, and are not a part of the program.
// docs/internals/development.md says how to run them.
//
// With a fake node:
//
//	commands       whole command lines: their output, exit codes and requests
//
// With real nodes:
//
//	e2e            on loopback and in network namespaces (make e2e)
//	chaos          under seeded faults (make chaos); chaos/chaostest chooses and judges them, and chaos/work is the program of the jobs
//	interruptions  a job undisturbed and interrupted, byte by byte (make interruptions)
//	combinations   each kind of job against each action of a user (make combinations)
//	vm             on a Debian under qemu (make vm)
//	bench          the benchmarks and the screenshots
//
// With the sources:
//
//	compat         what the releases have stored and named
//	rules          the rules of the repository and of the manual
//	manual         reads the pages of the manual, and writes the help topics from them
//	samework       the table of what makes two jobs the same work, and its stored digests
//	mutants        breaks the laws on purpose (make mutants)
//
// Their tools:
//
//	harness        starts real nodes in processes and network namespaces
//	wrongclock     gives such a node another date
//	golden         compares output with a golden file
//	repo           reads the repository's files, functions and laws
//	strictgo       go test for CI: an unexpected skip fails
//	crossvet       vet for macOS and Windows, without compiling for them
package tests
