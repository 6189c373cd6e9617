package main

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
)

// rest lists the tests that one run has not played in full, so that a run of a higher tier can leave out all others. It has no subtests.
type rest []id

// restOf returns the tests that have skipped or played only some of their cases, themselves or in a subtest.
func restOf(results []result) (tests rest) {
	for _, r := range results {
		if r.test == "" || (r.action != "skip" && !r.isPartial) {
			continue
		}
		top, _, _ := strings.Cut(r.test, "/")
		if test := (id{r.pkg, top}); !slices.Contains(tests, test) {
			tests = append(tests, test)
		}
	}
	return tests
}

func (tests rest) write(file string) error {
	var text strings.Builder
	for _, test := range tests {
		fmt.Fprintln(&text, test)
	}
	return os.WriteFile(file, []byte(text.String()), 0o600)
}

func readRest(file string) (rest, error) {
	text, err := os.ReadFile(file)
	return parseIDs(string(text)), err
}

// narrow replaces the last argument, which names the packages, by those of the tests. go test takes one pattern for all packages, so a
// test also runs if it shares its name with one of the list. The pattern is one group, because go test compiles each alternative outside
// a group again for each test.
func (tests rest) narrow(args []string) []string {
	var packages, names []string
	for _, test := range tests {
		packages = append(packages, test.importPath())
		names = append(names, test.test)
	}
	slices.Sort(packages)
	pattern := "^(" + strings.Join(names, "|") + ")$"
	return slices.Concat(args[:len(args)-1], slices.Compact(packages), []string{"-run", pattern})
}

// checkRan fails for each of the tests that has no result.
func (tests rest) checkRan(results []result) error {
	var errs []error
	for _, test := range tests {
		if !slices.ContainsFunc(results, func(r result) bool { return r.id == test }) {
			errs = append(errs, fmt.Errorf("%s was left for this step, but has not run", test))
		}
	}
	return errors.Join(errs...)
}
