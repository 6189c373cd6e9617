#!/usr/bin/env bash
# Prints the table of ratios and the figures of a cluster of three, then the figures of the ledger and the plan alone: a job of 1,000,000 shards,
# 100,000 jobs in a queue, placing on 10 machines (ns per decision must not grow with what is stored), 10,000 schedules.
# LANJOBS_BENCH selects some parts of the first table, and nothing else: idle, jobs, bulk, shards, leaders, lists, skew.
# The part quiet is a table of its own, and needs root and a quarter of an hour. LANJOBS_BENCH_BEFORE names a program to compare with.
# So is the part classroom, which needs root and about as long. LANJOBS_BENCH_MACHINES has the sizes of its two classrooms.
set -euo pipefail
if [ -z "${LANJOBS_BENCH:-}" ] || tr , '\n' <<<"$LANJOBS_BENCH" | grep -qvx 'quiet\|classroom'; then
	go test -C cli/tests/bench -vet=off -tags bench -run '^TestRatios$' -timeout 30m
fi
case ${LANJOBS_BENCH:-quiet} in *quiet*)
	go test -C cli/tests/bench -vet=off -tags bench -run '^TestQuiet$' -timeout 40m -v | grep --line-buffered -v '^=== RUN\|^--- PASS\|^PASS' ;;
esac
case ${LANJOBS_BENCH:-classroom} in *classroom*)
	go test -C cli/tests/bench -vet=off -tags bench -run '^TestClassroom$' -timeout 1h -v | grep --line-buffered -v '^=== RUN\|^ *--- PASS\|^PASS' ;;
esac
[ -z "${LANJOBS_BENCH:-}" ] || exit 0
LANJOBS_BENCH=batches go test -tags e2e ./cli/tests/e2e -run '^TestBatchSpeed$' -count=1 -v | grep -v '^=== RUN\|^---\|^PASS'
go test ./fsm -run '^$' -bench Million -benchtime 1x | awk '
	{ print }
	/^BenchmarkMillionShards\// { for (i = 3; i < NF; i += 2) got[$1 ~ /pending/ ? "waiting" : "done", $(i + 1)] = $i }
	function row(what, unit, divisor, format) {
		if (!(("waiting", unit) in got && ("done", unit) in got)) { print "the benchmark reports no " unit; exit 1 }
		printf "| %s | " format " | " format " |\n", what, got["waiting", unit] / divisor, got["done", unit] / divisor
	}
	END {
		print "\nA job with 1,000,000 shards:"
		row("memory for each shard", "B/shard", 1, "%.1f bytes")
		row("pause while a snapshot is taken", "µs-pause", 1000, "%.2f ms")
		row("reading it after a restart", "ms-restart", 1000, "%.2f s")
		print ""
	}'
go test ./fsm -run '^$' -bench Queue -benchtime 1x
go test ./node/leader/plan ./node/leader/timetable -run '^$' -bench 'Place|TenThousand' -benchtime 200ms
