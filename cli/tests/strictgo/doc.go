// Strictgo stands in for the go command in .ci/run, so that a test that did not run cannot look like one that passed.
//
//	strictgo test ARGS   go test; it also fails on an unexpected skip, and on a part of -run that matches no test,
//	                     names the slowest tests, and repeats the errors of those that have failed
//	strictgo finish      fails unless the step has passed the tests that the list of skips assigns to it
//	strictgo ARGS        any other go command, unchanged
//
// STRICTGO_SKIPS names the list of expected skips (.ci/skips.txt), STRICTGO_STEP the current step, and STRICTGO_PASSED a file in which the
// commands of that step collect the tests that have passed.
//
// Two steps can share the tests, so that none runs twice. With STRICTGO_REST, strictgo test writes to that file the tests that have
// skipped or played only some of their cases. With STRICTGO_ONLY, it runs only the tests of such a file, and fails if one is missing.
package main
