// Package rival finds schedules that make the same results in different ways. Each of them takes the other's results for outdated, so they
// replace them in turn for ever. That happens when a person types a line with --schedule and --sync again with another option.
//
// The package is pure, and reads only the stored lines. Its answer is a guess: it may cause a note when a line is typed or edited, and
// nothing else. A line with a job file has no rivals, because only that file names its results.
package rival
