// Package bench measures the figures of docs/reference/performance.md: make compare, make bench and each make bench-NAME. Only the classroom has limits.
// It also takes the screenshots in docs/images: make screenshots.
package bench
