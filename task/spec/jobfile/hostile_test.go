package jobfile

import (
	"fmt"
	"runtime"
	"strings"
	"testing"
	"time"

	"lanjobs/task/system/systemtest"
	"lanjobs/task/system/systemtest/tier"
)

// Each of these files would need much time or memory if the parser expanded it before checking its size. A recursive YAML alias
// is tested in testdata/refused.
func TestHostileFilesCostLittle(t *testing.T) {
	tier.Slow(t)
	lines := func(n int, format string) string {
		var b strings.Builder
		for i := range n {
			fmt.Fprintf(&b, format, i)
		}
		return b.String()
	}
	for name, data := range map[string]string{
		"50 MB":            strings.Repeat("a", 50<<20),
		"100,000 brackets": hello + "x: " + strings.Repeat("[", 100_000),
		"9,000 brackets":   hello + "x: " + strings.Repeat("[", 9_000) + strings.Repeat("]", 9_000),
		"100,000 dashes":   strings.Repeat("- ", 100_000),
		"100,000 values":   hello + "env:\n" + lines(100_000, "  A%d: 1\n"),
		"bomb":             hello + "x-0: &a0 [a,a,a,a,a,a,a,a,a]\n" + lines(9, "x-%d1: &a%[1]d1 [*a0,*a0]\n") + bomb(),
		"long alias":       hello + "shards: {items: [&i \"" + strings.Repeat("x", 2000) + "\"" + strings.Repeat(",*i", 80_000) + "]}",
		"inherited env":    "name: x\nenv: {A: \"" + strings.Repeat("<", 200_000) + "\"}\nstages:\n" + lines(100, "- {name: s%d, run: x}\n"),
		"many inherited":   "name: x\nenv:\n" + lines(15_000, "  A%d: '1234'\n") + "stages:\n" + lines(100, "- {name: s%d, run: x}\n"),
		"merge bomb":       hello + "x-a: &a\n" + lines(10_000, "  A%d: \n") + "env: {<<: [" + strings.Repeat("*a,", 10_000) + "]}",
		"wrong names":      hello + "env:\n" + lines(15_000, "  A=%d: \n"),
		"unknown keys":     hello + lines(12_000, "parallelissssm%d: \n"),
		"needs":            "name: x\nstages:\n- name: a\n  run: x\n  needs: [" + strings.Repeat("b,", 100_000) + "]",
		"shard key":        hello + "shard_key: \"" + strings.Repeat("${LANJOBS_ITEM}", 17_000) + "\"",
		"idempotency key":  hello + "env: {A: " + strings.Repeat("a", 100_000) + "}\nidempotency_key: \"" + strings.Repeat("${A}", 10_000) + "\"",
		"weights":          hello + "shards: {count: 2, weights: [" + strings.Repeat("0,", 100_000) + "]}",
		"programs":         hello + "placement: {programs: [" + strings.Repeat("b,", 100_000) + "]}",
		"stages from":      "name: x\nstages:\n" + lines(100, "- {name: s%d, run: x, shards: {from: s0.x}, shard_key: \"${LANJOBS_ITEM}\"}\n") + "queue: A",
		"exit codes":       hello + "exit_codes: {" + strings.Repeat("1: ok,", 30_000) + "}",
		"one long line":    hello + "env: {" + strings.Repeat("a: , ", 50_000) + "}",
	} {
		t.Run(name, func(t *testing.T) {
			input := []byte(data)
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			start := systemtest.CPUTime(t)
			spec, diags := Load("x", input, Options{})
			took := systemtest.CPUTime(t) - start
			runtime.ReadMemStats(&after)
			if mb := (after.TotalAlloc - before.TotalAlloc) >> 20; mb > 200 {
				t.Errorf("allocated %d MB", mb)
			}
			if spec != nil {
				t.Error("accepted")
			}
			if len(diags) > maxDiagnostics+1 || len(Render("x", diags)) > 100<<10 {
				t.Errorf("%d errors", len(diags))
			}
			// The limit is ten times the duration on a slow machine, and a tenth of the duration without size checks.
			if took > 3*time.Second {
				t.Errorf("took %v of CPU time", took)
			}
		})
	}
}

// bomb returns nested YAML aliases that grow ninefold at each level (a "billion laughs" attack).
func bomb() string {
	var b strings.Builder
	for i := 1; i < 9; i++ {
		fmt.Fprintf(&b, "x-b%d: &a%d [%s]\n", i, i, strings.TrimSuffix(strings.Repeat(fmt.Sprintf("*a%d,", i-1), 9), ","))
	}
	return b.String()
}
