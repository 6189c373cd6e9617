#!/bin/sh
# Prints the packages that have tests, and whose code or tests start a goroutine: with a go statement, a group's Go or an AfterFunc.
set -eu
cd "$(dirname "$0")/.."
files=$(go list -f '{{if or .TestGoFiles .XTestGoFiles}}
{{range .GoFiles}}{{$.ImportPath}}/{{.}} {{end}}
{{range .TestGoFiles}}{{$.ImportPath}}/{{.}} {{end}}
{{range .XTestGoFiles}}{{$.ImportPath}}/{{.}} {{end}}
{{end}}' ./...)
echo "$files" | tr ' ' '\n' | sed -n 's|^lanjobs/|./|p' |
	xargs grep -lE '(^|[{;])[[:space:]]*go [^ ]*\(|\.(Try)?Go\(|AfterFunc\(' | sed 's|/[^/]*$||' | sort -u
