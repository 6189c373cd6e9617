package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"strings"
)

func main() {
	signal.Notify(make(chan os.Signal, 1), os.Interrupt) // go gets Ctrl-C too; read on while its tests clean up
	if err := run(os.Args[1:], os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(args []string, out io.Writer) error {
	if len(args) == 0 || !slices.Contains([]string{"test", "finish"}, args[0]) {
		cmd := exec.Command("go", args...)
		cmd.Stdin = os.Stdin
		cmd.Stdout = out
		cmd.Stderr = os.Stderr
		return cmd.Run()
	}
	step := os.Getenv("STRICTGO_STEP")
	expected, err := readSkips(os.Getenv("STRICTGO_SKIPS"))
	if err != nil {
		return err
	}
	passed, err := os.OpenFile(os.Getenv("STRICTGO_PASSED"), os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return fmt.Errorf("STRICTGO_PASSED: %w", err)
	}
	defer passed.Close()
	if args[0] == "finish" {
		text, err := io.ReadAll(passed)
		return errors.Join(err, expected.checkPassed(step, parseIDs(string(text))))
	}

	var only rest
	if file := os.Getenv("STRICTGO_ONLY"); file != "" {
		if only, err = readRest(file); err != nil {
			return fmt.Errorf("STRICTGO_ONLY: %w", err)
		}
		args = only.narrow(args)
	}
	results, err := goTest(args, out)
	printSlowest(results, out)
	printFailures(results, out)
	if err != nil {
		return errors.Join(expected.checkSkipped(step, results, out), err)
	}
	if file := os.Getenv("STRICTGO_REST"); file != "" {
		if err := restOf(results).write(file); err != nil {
			return fmt.Errorf("STRICTGO_REST: %w", err)
		}
	}
	for _, r := range results {
		if r.action == "pass" {
			if _, err := fmt.Fprintln(passed, r.id); err != nil {
				return err
			}
		}
	}
	return errors.Join(expected.checkSkipped(step, results, out), checkPattern(runFlag(args), results), only.checkRan(results))
}

func goTest(args []string, out io.Writer) ([]result, error) {
	// -json includes -v. With both, a test holds back the results of its subtests until it has ended.
	withoutV := slices.DeleteFunc(slices.Clone(args), func(arg string) bool { return arg == "-v" })
	cmd := exec.Command("go", append(withoutV, "-json")...)
	cmd.Env = append(os.Environ(), "STRICTGO_ONLY=", "STRICTGO_REST=") // the tests of this package call run
	cmd.Stderr = os.Stderr
	events, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	// The Makefile uses -C for the tests that print their progress.
	results, err := readEvents(events, out, slices.Contains(args, "-v") || slices.Contains(args, "-C"))
	return results, errors.Join(err, cmd.Wait())
}

// runFlag returns the value of the last -run.
func runFlag(args []string) (pattern string) {
	for i, arg := range args {
		if value, ok := strings.CutPrefix(arg, "-run="); ok {
			pattern = value
		} else if i > 0 && args[i-1] == "-run" {
			pattern = arg
		}
	}
	return pattern
}
