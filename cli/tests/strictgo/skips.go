package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
)

// onOtherHosts stands in the list in place of a step if it depends on the kernel whether a test can run.
const onOtherHosts = "host"

// skip is a line in the list of expected skips. The head of .ci/skips.txt describes it.
type skip struct {
	place   string // file and line
	runsIn  string
	tests   *regexp.Regexp // over id.String
	message string
}

type skips []skip

func readSkips(file string) (list skips, err error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, fmt.Errorf("STRICTGO_SKIPS: %w", err)
	}
	for i, line := range strings.Split(string(text), "\n") {
		place, words := fmt.Sprintf("%s:%d", file, i+1), strings.Fields(line)
		if len(words) == 0 || strings.HasPrefix(words[0], "#") {
			continue
		}
		if len(words) < 3 {
			return nil, fmt.Errorf("%s: want a step, a package and a test", place)
		}
		tests, err := regexp.Compile("^(" + words[1] + ") (" + words[2] + ")$")
		if err != nil {
			return nil, fmt.Errorf("%s: %w", place, err)
		}
		list = append(list, skip{place, words[0], tests, strings.Join(words[3:], " ")})
	}
	return list, nil
}

// checkSkipped fails for each skip that the list does not expect in a step. It prints those that no other step makes up for.
func (list skips) checkSkipped(step string, results []result, out io.Writer) error {
	var errs []error
	for _, r := range results {
		if r.action != "skip" || r.test == "" {
			continue
		}
		i := slices.IndexFunc(list, func(s skip) bool {
			return s.tests.MatchString(r.String()) && strings.Contains(r.output, s.message)
		})
		if i < 0 || list[i].runsIn == step {
			errs = append(errs, fmt.Errorf("unexpected skip: %s\n%s", r.id, r.output))
		} else if list[i].runsIn == onOtherHosts {
			fmt.Fprintf(out, "this host cannot run %s: %s\n", r.id, list[i].message)
		}
	}
	if errs != nil {
		errs = append(errs, errors.New("let .ci/run install what is missing, or say in .ci/skips.txt where the test runs instead"))
	}
	return errors.Join(errs...)
}

// checkPassed fails for each line that names the step, if none of its tests has passed.
func (list skips) checkPassed(step string, passed []id) error {
	var errs []error
	for _, s := range list {
		if s.runsIn == step && !slices.ContainsFunc(passed, func(test id) bool { return s.tests.MatchString(test.String()) }) {
			errs = append(errs, fmt.Errorf("%s: the step %s has run no such test", s.place, step))
		}
	}
	return errors.Join(errs...)
}
