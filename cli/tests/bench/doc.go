// Package bench measures the figures of docs/PERFORMANCE.md: make bench, make compare and make bench-files. No figure makes it fail.
package bench
