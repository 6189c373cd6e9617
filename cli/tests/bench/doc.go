// Package bench measures the figures of docs/PERFORMANCE.md: make compare, make bench and each make bench-NAME. No figure makes it fail.
package bench
