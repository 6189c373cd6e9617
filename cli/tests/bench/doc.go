// Package bench has the benchmarks: make compare, make bench and each make bench-NAME. README.md has the methods, and
// docs/reference/performance.md the main figures.
// It also takes the screenshots in docs/images: make screenshots.
package bench
