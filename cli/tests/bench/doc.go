// Package bench measures the figures of docs/PERFORMANCE.md: make compare, bench, bench-files and bench-film. No figure makes it fail.
package bench
