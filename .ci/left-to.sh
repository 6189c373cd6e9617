#!/bin/sh
# Prints a pattern for go test -skip: the tests that .ci/skips.txt assigns to the named steps without a message.
awk -v steps=" $* " 'NF == 3 && index(steps, " " $1 " ") { printf "%s^(%s)$", bar, $3; bar = "|" }' "$(dirname "$0")/skips.txt"
