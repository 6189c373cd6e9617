package shell

import (
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"lanjobs/task/system/systemtest"
	"lanjobs/task/system/systemtest/tier"
)

// runIn returns what a command prints, followed by its error and the files that it has made.
func runIn(t *testing.T, dir string, args []string) string {
	t.Helper()
	c := exec.Command(args[0], args[1:]...)
	c.Dir = dir
	out, err := c.CombinedOutput()
	if made, _ := os.ReadDir(dir); err != nil || len(made) > 0 {
		return fmt.Sprint(string(out), err, made)
	}
	return string(out)
}

// isBash3 reports whether a shell is the bash 3.2 of macOS, which is also its sh. That version finds the end of $(…) by counting brackets and
// quotes, so it misreads a case, a comment or a here-document inside.
func isBash3(program string) bool {
	version, _ := exec.Command(program, "-c", "echo $BASH_VERSION").Output()
	return strings.HasPrefix(string(version), "3.")
}

func anyOf[T any](r *rand.Rand, all ...T) T { return all[r.IntN(len(all))] }

// randomScript returns a script with {}, and the script that a careful person would write with the variable F.
func randomScript(r *rand.Rand, program string) (script, byHand string) {
	for range 1 + r.IntN(3) {
		part := anyOf(r, [][2]string{{`{}`, `"$F"`}, {`"{}"`, `"$F"`}, {`'{}'`, `"$F"`}, {`"it's {}"`, `"it's $F"`}, {`'"{}'`, `'"'"$F"`}, {`\"`, `\"`},
			{`"$D{}"`, `"$D$F"`}, {`$D{}`, `$D"$F"`}, {`${none:-{}}`, `${none:-"$F"}`}, {`"${none:-{}}"`, `"${none:-$F}"`}, {`"${none:-'{}'}"`, `"${none:-'$F'}"`}, {`"${D%{}}"`, `"${D%"$F"}"`}, {` `, ` `}, {`\\{}`, `\\"$F"`}}...)
		script, byHand = script+part[0], byHand+part[1]
	}
	script, byHand = `printf '[%s]' `+script, `printf '[%s]' `+byHand
	around := []string{`( @ )`, `{ @; } | cat`, `printf '<%s>' "$( @ )"`, `v=$( @ ); echo "$v"`, "# it's\n@", `case a in a) @;; esac`, `if true; then @; fi`,
		`for i in 1 2; do @; done`, `f#() { @; }; f#`, `: "$((1 << 2))" '"'; @`, "(cat <<E#\nit's $( @ )\nE#\n)", `{ @; } & wait`}
	if program == "bash" {
		around = append(around, `f#() { @; }; export -f f#; timeout 60 bash -c f#`, `cat <( @ )`)
	}
	for depth := range r.IntN(4) {
		before, after, _ := strings.Cut(strings.NewReplacer("f#", fmt.Sprint("f", depth), "E#", fmt.Sprint("E", depth)).Replace(anyOf(r, around...)), "@")
		script, byHand = before+script+after, before+byHand+after
	}
	return script, byHand
}

// A random script gives for a random file what it gives when a person passes the name in a variable, behind any other program.
func TestAScriptDoesWhatItDoesByHand(t *testing.T) {
	tier.Slow(t)
	for _, program := range []string{"dash", "bash", "zsh", "ksh"} {
		t.Run(program, func(t *testing.T) {
			t.Parallel()
			systemtest.NeedUnixPrograms(t, program, "timeout")
			if isBash3(program) {
				t.Skip("bash 3 cannot parse these scripts")
			}
			for seed := range uint64(40) {
				r := rand.New(rand.NewPCG(seed, 0))
				script, byHand := randomScript(r, program)
				name := anyOf(r, awkward...) + anyOf(r, "", "", anyOf(r, awkward...))
				start := slices.Concat(anyOf(r, nil, []string{"nice"}, []string{"env", "A=1"}, []string{"timeout", "60"}), []string{program}, anyOf(r, []string{"-c"}, []string{"-e", "-c"}, []string{"-o", "nounset", "-c"}))
				words := commandFor(name, true, append(slices.Clone(start), "D=d; "+script)...)
				if r.IntN(2) == 0 {
					words.Words = QuoteItems(words.Words)
				}
				out, err := words.Expand()
				if err != nil {
					t.Fatalf("seed %d: %q: %v", seed, script, err)
				}
				dir := t.TempDir()
				want := runIn(t, dir, slices.Concat([]string{"env", "F=" + name}, start, []string{"D=d; " + byHand}))
				if got := runIn(t, dir, out.Args); got != want {
					t.Fatalf("seed %d: %q printed %q, want %q", seed, out.Args, got, want)
				}
			}
		})
	}
}

func TestAFunctionThatLeavesItsEnvironmentGetsTheNameOrFails(t *testing.T) {
	systemtest.NeedUnixPrograms(t, "bash")
	for name, want := range map[string]string{"b c.txt": "[b c.txt]", "it's.txt": "lanjobs_value0: parameter"} { // versions of bash go on in different words
		out, err := expand(name, true, "bash", "-c", `f() { echo "[{}]"; }; env -i "$BASH" -c "$(declare -f f); f"`)
		if err != nil {
			t.Fatal(err)
		}
		if got := runIn(t, t.TempDir(), out.Args); !strings.Contains(got, want) {
			t.Errorf("%s: %s", name, got)
		}
	}
}
