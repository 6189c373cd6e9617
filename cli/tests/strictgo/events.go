package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"strings"

	"lanjobs/task/system/systemtest/tier"
)

const module = "lanjobs"

// id names a test or subtest. Without a test, it names the package.
type id struct{ pkg, test string }

func (i id) String() string { return i.pkg + " " + i.test }

func (i id) importPath() string {
	if i.pkg == module {
		return module
	}
	return module + "/" + i.pkg
}

// parseIDs reads one id from each line.
func parseIDs(text string) (ids []id) {
	for line := range strings.Lines(text) {
		pkg, test, _ := strings.Cut(strings.TrimSpace(line), " ")
		ids = append(ids, id{pkg, test})
	}
	return ids
}

// result is how a test or a package has ended.
type result struct {
	id
	action  string // pass, fail or skip
	output  string // only of a skipped test
	failure string // the first lines that the test has passed to Error or Fatal
	seconds float64

	isPartial bool // it would play more cases in the tier slow
}

// readEvents reads the output of go test -json. It prints the lines of packages and of failed tests, or with verbose those of all tests.
func readEvents(events io.Reader, out io.Writer, verbose bool) (results []result, err error) {
	running := map[id][]byte{}
	failures := map[id][]string{}
	partial := map[id]bool{}
	lines := bufio.NewScanner(events)
	lines.Buffer(nil, 1<<30)
	for lines.Scan() {
		var e struct {
			Action, Package, Test, Output, OutputType, Key string
			Elapsed                                        float64
		}
		if json.Unmarshal(lines.Bytes(), &e) != nil {
			fmt.Fprintln(out, lines.Text())
			continue
		}
		test := id{strings.TrimPrefix(e.Package, module+"/"), e.Test}
		switch e.Action {
		case "output", "build-output":
			if isNoise(e.Output) {
				continue
			}
			if verbose || e.Test == "" {
				fmt.Fprint(out, e.Output)
			}
			if e.Test != "" {
				running[test] = append(running[test], e.Output...)
			}
			isError := e.OutputType == "error" || e.OutputType == "error-continue"
			if isError && len(failures[test]) < failureLines {
				failures[test] = append(failures[test], e.Output)
			}
		case "attr":
			partial[test] = partial[test] || e.Key == tier.PartialAttr
		case "pass", "fail", "skip":
			r := result{id: test, action: e.Action, failure: strings.Join(failures[test], ""), seconds: e.Elapsed, isPartial: partial[test]}
			if e.Action == "skip" {
				r.output = string(running[test])
			} else if e.Action == "fail" && !verbose {
				fmt.Fprintf(out, "%s", running[test])
			}
			results = append(results, r)
			delete(running, test)
			delete(failures, test)
		}
	}
	if !verbose {
		for test, output := range running { // a crash or a timeout leaves its stacks with a test that never ends
			fmt.Fprintf(out, "--- UNFINISHED: %s\n%s", test, output)
		}
	}
	return results, lines.Err()
}

func isNoise(line string) bool {
	for _, prefix := range []string{"=== RUN ", "=== PAUSE ", "=== CONT ", "=== ATTR ", "PASS\n"} {
		if strings.HasPrefix(line, prefix) {
			return true
		}
	}
	return strings.HasSuffix(line, "[no test files]\n")
}
