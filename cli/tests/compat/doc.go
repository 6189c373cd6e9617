// Package compat holds the two promises of docs/reference/releases.md against what the releases have written into testdata/compat. make test opens the
// newest release, make test-slow opens all, and make freeze writes the files of a new release.
package compat
