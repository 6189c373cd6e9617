//go:build bench

package host

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// ratedCPU is a CPU with a published score. The scores and clock rates are from the column "7-zip single" of Results.md in Thomas Kaiser's
// sbc-bench (https://github.com/ThomasKaiser/sbc-bench), where report names the row's file in the folder results.
type ratedCPU struct {
	name     string
	arch     string
	model    string // for llvm-mca's -mcpu
	mhz      float64
	sevenZip float64
	report   string
}

// chosenWith has the CPUs for which mix was tuned. The first is the unit of the table.
var chosenWith = []ratedCPU{
	{"Celeron J4125", "amd64", "goldmont-plus", 2700, 2367, "4hau"},
	{"Raspberry Pi 4", "arm64", "cortex-a72", 1800, 1769, "3OBF"},
	{"Raspberry Pi 5", "arm64", "cortex-a76", 2400, 3270, "1ULtUe"},
	{"Intel N100", "amd64", "gracemont", 3400, 3910, "uHzXI7"},
	{"Apple M1 Pro", "arm64", "apple-m1", 3030, 5010, "443N"},
}

// others has CPUs for which it was not. Only the order of its loads was changed for the first two.
var others = []ratedCPU{
	{"Allwinner H618", "arm64", "cortex-a53", 1510, 1165, "4CPF"},
	{"Amlogic S905X3", "arm64", "cortex-a55", 2100, 1679, "3TQ2"},
	{"Celeron J1900", "amd64", "silvermont", 2415, 1806, "4hKV"},
	{"Ryzen R1505G", "amd64", "znver1", 3270, 3327, "4HYd"},
	{"Ampere Altra Q80-26", "arm64", "neoverse-n1", 2600, 3748, "4zkJ"},
	{"Pentium G4600", "amd64", "skylake", 3600, 4448, "2jVw"},
}

// TestModelledCPUs prints the table of `make bench-cpu`. It fails if a change of the compiler has made the scores less true.
func TestModelledCPUs(t *testing.T) {
	const mostError = 1.4
	programs := map[string]string{"amd64": buildWorkloads(t, "amd64"), "arm64": buildWorkloads(t, "arm64")}
	cpus := slices.Concat(chosenWith, others)
	rate := func(workload string) (speeds, errors []float64) {
		var unit float64
		for i, c := range cpus {
			cycles, _ := cyclesOf(t, c, loopOf(t, programs[c.arch], workload))
			speed := c.mhz / cycles
			if i == 0 {
				unit = speed
			}
			speeds = append(speeds, speed/unit)
			errors = append(errors, speed/c.sevenZip)
		}
		return speeds, errors
	}
	oldSpeeds, oldErrors := rate("(*chain).slice")
	newSpeeds, newErrors := rate("(*mix).slice")
	fmt.Println("| CPU | -mcpu | sbc-bench report | 7-zip | test of 0.6.0 | score |\n|---|---|---|---|---|---|")
	for i, c := range cpus {
		fmt.Printf("| %s | %s | %s | %.2f | %.2f | %.2f |\n", c.name, c.model, c.report, c.sevenZip/cpus[0].sevenZip, oldSpeeds[i], newSpeeds[i])
	}
	worstPair := func(errors []float64) float64 { return slices.Max(errors) / slices.Min(errors) }
	for _, n := range []int{len(chosenWith), len(cpus)} {
		fmt.Printf("| worst error between two of the first %d | | | | %.2f | %.2f |\n", n, worstPair(oldErrors[:n]), worstPair(newErrors[:n]))
	}
	if worst := worstPair(newErrors[:len(chosenWith)]); worst > mostError {
		t.Errorf("the scores of two CPUs are off by %.2f times, more than %.1f", worst, mostError)
	}
}

// TestModelledHardwareThreads prints what a second thread adds to a core, if the two only compete for its units. Both CPUs have two cores,
// so their published gain is the column "7-zip multi" divided by twice "7-zip single".
func TestModelledHardwareThreads(t *testing.T) {
	const mostError = 1.4
	sevenZipMulti := map[string]float64{"Ryzen R1505G": 9080, "Pentium G4600": 11810}
	program := buildWorkloads(t, "amd64")
	fmt.Println("| a core with two threads | 7-zip | test of 0.6.0 | score |\n|---|---|---|---|")
	for _, c := range others {
		if sevenZipMulti[c.name] == 0 {
			continue
		}
		var alone, shared float64
		for workload, steps := range map[string]float64{"(*mix).slice": mixSteps, "(*mix).stream": streamSteps} {
			cycles, least := cyclesOf(t, c, loopOf(t, program, workload))
			alone += steps * cycles
			shared += steps * max(cycles, 2*least)
		}
		gain, published := 2*alone/shared, sevenZipMulti[c.name]/2/c.sevenZip
		fmt.Printf("| %s | %.2f | 2.00 | %.2f |\n", c.name, published, gain)
		if max(gain/published, published/gain) > mostError {
			t.Errorf("%s: the gain is off by more than %.1f times", c.name, mostError)
		}
	}
}

// buildWorkloads compiles workload.go into a program of its own, and returns its path.
func buildWorkloads(t *testing.T, arch string) string {
	source, err := os.ReadFile("workload.go")
	if err != nil {
		t.Fatal(err)
	}
	source = bytes.Replace(source, []byte("package host"), []byte("package main"), 1)
	source = append(source, "var all = []func(){new(chain).slice, new(mix).blend}\nfunc main() { all[0]() }\n"...)
	program := filepath.Join(t.TempDir(), "workloads")
	if err := os.WriteFile(program+".go", source, 0o600); err != nil {
		t.Fatal(err)
	}
	build := exec.Command("go", "build", "-gcflags=-l", "-o", program, program+".go")
	build.Env = append(os.Environ(), "GOOS=linux", "GOARCH="+arch)
	outputOf(t, build)
	return program
}

var (
	instructionLine = regexp.MustCompile(`(?m)^ *([0-9a-f]+):\s+(.*)$`)
	branchTarget    = regexp.MustCompile(`^(?:j|b|cb|tb).*\s(0x([0-9a-f]+) <.*)`)
)

// loopOf returns the assembly code of a workload's loop.
func loopOf(t *testing.T, program, workload string) string {
	listing := outputOf(t, exec.Command("llvm-objdump", "--no-show-raw-insn", "--disassemble-symbols=main."+workload, program))
	var addresses, code []string
	for _, line := range instructionLine.FindAllStringSubmatch(listing, -1) {
		addresses = append(addresses, line[1])
		code = append(code, line[2])
		branch := branchTarget.FindStringSubmatch(line[2])
		if branch == nil || !slices.Contains(addresses, branch[2]) {
			continue
		}
		loop := code[slices.Index(addresses, branch[2]):]
		if slices.ContainsFunc(loop[:len(loop)-1], branchTarget.MatchString) {
			t.Fatalf("llvm-mca cannot model the loop of %s, because it has a branch:\n%s", workload, listing)
		}
		return "loop:\n" + strings.Replace(strings.Join(loop, "\n"), branch[1], "loop", 1) + "\n"
	}
	t.Fatalf("%s has no loop:\n%s", workload, listing)
	return ""
}

// cyclesOf returns how many cycles one step of a loop takes in the model of a CPU, and how many its busiest unit needs.
func cyclesOf(t *testing.T, c ratedCPU, loop string) (cycles, least float64) {
	const steps = 1000
	triple := map[string]string{"amd64": "x86_64", "arm64": "aarch64"}[c.arch]
	mca := exec.Command("llvm-mca", "-mtriple="+triple, "-mcpu="+c.model, fmt.Sprint("-iterations=", steps))
	mca.Stdin = strings.NewReader(loop)
	report := outputOf(t, mca)
	total := regexp.MustCompile(`(?s)Total Cycles: +(\d+).*Block RThroughput: +([\d.]+)`).FindStringSubmatch(report)
	if total == nil || strings.Contains(report, "not a recognized processor") {
		t.Fatalf("llvm-mca has no model of %s; use LLVM 22 or later:\n%s", c.model, report)
	}
	cycles, _ = strconv.ParseFloat(total[1], 64) // the pattern matches only numbers
	least, _ = strconv.ParseFloat(total[2], 64)
	return cycles / steps, least
}

func outputOf(t *testing.T, c *exec.Cmd) string {
	out, err := c.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", c, err, out)
	}
	return string(out)
}
