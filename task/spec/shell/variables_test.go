package shell

import (
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/systemtest"
	"lanjobs/task/system/systemtest/tier"
)

// started returns the arguments with which a machine starts a command of a job file, and the task's variables.
func started(t *testing.T, env []task.KV, words ...string) (args, environ []string) {
	t.Helper()
	command, doubt := LeaveVariables(&task.StageSpec{Command: words, Env: env})
	if doubt != nil || !slices.Equal(AsWritten(command), words) {
		t.Fatalf("%q has become %q, with the doubt %v", words, command, doubt)
	}
	vars := []task.KV{{Name: "LANJOBS_ITEM", Value: "it's $a"}, {Name: "HOME", Value: "/home/anna"}, {Name: "PATH", Value: os.Getenv("PATH")}}
	for _, kv := range env {
		kv.Value, _ = task.ExpandVars(kv.Value, maxWord, task.Lookup(vars))
		vars = append(vars, kv)
	}
	out, err := (&Command{Words: command, Env: env, Lookup: task.Lookup(vars), IsFile: func() bool { return true }}).Expand()
	if err != nil {
		t.Fatalf("%q: %v", words, err)
	}
	return out.Args, task.Map(vars, func(kv task.KV) string { return kv.Name + "=" + kv.Value })
}

func printedBy(t *testing.T, env []task.KV, words ...string) string {
	t.Helper()
	args, environ := started(t, env, words...)
	return runIn(t, t.TempDir(), slices.Concat([]string{"env", "-i"}, environ, args))
}

// frontOfShell has words before a shell. The last ones drop the environment, as sudo and docker do.
var frontOfShell = [][]string{nil, {"nice"}, {"env", "OTHER=1", "nice", "-n", "5"}, {"env", "-i", "PATH=" + os.Getenv("PATH")}}

func TestTheShellExpandsTheVariablesOfItsCode(t *testing.T) {
	tier.Medium(t)
	systemtest.NeedUnixPrograms(t, "sh", "env", "nice")
	env := []task.KV{{Name: "OUT", Value: "results"}, {Name: "N", Value: "1"}, {Name: "FLAGS", Value: "-a -b"},
		{Name: "IN", Value: "in/${LANJOBS_ITEM}"}, {Name: "ARGS", Value: "-i ${LANJOBS_ITEM}"}}
	for script, want := range map[string]string{
		`OUT="${OUT}/red"; echo "${OUT}"`:                       "results/red",
		`f() { echo ${OUT}; }; f; eval 'OU''T=b'; f`:            "results\nb",
		`N=$((${N} + 1)); echo ${N}`:                            "2",
		`for f in a b; do echo "${f}${none}"; done`:             "a\nb",
		`printf '[%s]' ${FLAGS} "${FLAGS}" ${none:-${OUT}}`:     "[-a][-b][-a -b][results]",
		`trap 'echo "${OUT}" ${N}' EXIT; OUT=own`:               "own 1",
		`env -i /bin/sh -c 'OUT=${OUT}/a; echo ${OUT}'`:         "results/a",
		"env -i /bin/sh <<'E'\nN=${N}0; echo ${N}\nE":           "10",
		"OUT=own; cat <<E\n${OUT} ${N}\nE":                      "own 1",
		`printf '[%s]' ${IN}; IN=${IN}.gz; printf '[%s]' ${IN}`: "[in/it's $a][in/it's $a.gz]",
		`printf '[%s]' ${ARGS} ${LANJOBS_ITEM}`:                 "[-i][it's $a][it's $a]",
		`echo ${OUT}; unset OUT; echo "[${OUT}]"`:               "results\n[]",
		`cd /; echo ${PWD}`:                                     "/",
		`echo '${none}' '$${OUT}' # ${OUT}`:                     "${none} ${OUT}",
	} {
		for _, front := range frontOfShell {
			if got := printedBy(t, env, append(slices.Clone(front), "sh", "-c", script)...); strings.TrimSpace(got) != want {
				t.Errorf("%s behind %q printed %q, want %q", script, front, got, want)
			}
		}
	}
	if got := printedBy(t, env, "env", "OUT=other", "sh", "-c", "echo ${OUT}"); got != "other\n" {
		t.Errorf("a variable that env has set is %q, want other", got)
	}
}

func TestAValueReachesTheShellAsItIs(t *testing.T) {
	tier.Medium(t)
	const script = "printf '[%s]' \"${V}\" \"`printf %s \"${V}\"`\"; /bin/sh -c 'printf \"[%s]\" \"${V}\"'; cat <<E\n[${V}]\nE"
	for _, program := range []string{"sh", "bash", "zsh"} {
		t.Run(program, func(t *testing.T) {
			t.Parallel()
			systemtest.NeedUnixPrograms(t, program, "env", "nice")
			for _, value := range append(slices.Clip(awkward), "", "-n 100% {a}.txt", `\101`) {
				env := []task.KV{{Name: "V", Value: task.EscapeVars(value)}}
				got := printedBy(t, env, append(slices.Clone(frontOfShell[len(frontOfShell)-1]), program, "-c", script)...)
				if want := strings.Repeat("["+value+"]", 4) + "\n"; got != want {
					t.Errorf("got %q, want %q", got, want)
				}
			}
		})
	}
}

func TestOnlyShellCodeKeepsItsVariables(t *testing.T) {
	env := []task.KV{{Name: "D", Value: "data"}, {Name: "LINE", Value: "a | b"}}
	for line, want := range map[string]string{
		`bash¦-o¦pipefail¦-c¦ls ${D}¦sh¦${D}`:             `bash¦-o¦pipefail¦-c¦ls ${D}¦sh¦data`,
		`bash¦-c¦echo x.{a,${D}} {1..${D}} ${D}`:          `bash¦-c¦echo x.{a,data} {1..data} ${D}`,
		`sudo¦bash¦-c¦ls "/srv/${D}" ${i}`:                `sudo¦bash¦-c¦ls "/srv/${D-data}" ${i}`,
		`docker¦run¦-v¦${D}:/d¦python¦sh¦-c¦ls ${D}`:      `docker¦run¦-v¦data:/d¦python¦sh¦-c¦ls ${D-data}`,
		`docker¦run¦--entrypoint¦sh¦image¦-c¦ls ${D}`:     `docker¦run¦--entrypoint¦sh¦image¦-c¦ls ${D-data}`,
		`flock¦${D}.lock¦-c¦ls ${D}`:                      `flock¦data.lock¦-c¦ls ${D-data}`,
		`find¦-exec¦sh¦-c¦a ${D}¦;¦-exec¦sh¦-c¦b ${D}¦;`:  `find¦-exec¦sh¦-c¦a ${D-data}¦;¦-exec¦sh¦-c¦b ${D-data}¦;`,
		`ssh¦-i¦${HOME}/key¦nas¦D=${D}/a; ls ${D}`:        `ssh¦-i¦/home/anna/key¦nas¦D=${D-data}/a; ls ${D-data}`,
		`ssh¦pc¦dir ${D}¦${HOME}`:                         `ssh¦pc¦dir data¦/home/anna`,
		`sh¦-c¦ssh nas 'ls /${D}'; ssh nas 'cd ${D}; ls'`: `sh¦-c¦ssh nas 'ls /data'; ssh nas 'cd ${D-data}; ls'`,
		`nice¦sh¦-c¦${LINE}`:                              `nice¦sh¦-c¦a | b`,
		`python3¦-c¦print("${D}")`:                        `python3¦-c¦print("data")`,
		`fish¦-c¦ls ${D}`:                                 `fish¦-c¦ls data`,
		`grep¦sh¦-c¦${D}/log`:                             `grep¦sh¦-c¦data/log`,
	} {
		if args, _ := started(t, env, strings.Split(line, "¦")...); strings.Join(args, "¦") != want {
			t.Errorf("%s starts as %s, want %s", line, strings.Join(args, "¦"), want)
		}
	}
}

func TestAVariableWithTwoMeaningsIsInDoubt(t *testing.T) {
	env := []task.KV{{Name: "D", Value: "data"}, {Name: "FLAGS", Value: `-vf "secret b"`}}
	for line, want := range map[string]string{
		`nice¦sh¦-c¦echo '${D}'`:                "$${D}",
		"sh¦-c¦cat > a <<'E'\nrm ${TMPDIR}\nE":  "$${TMPDIR}",
		`sh¦-c¦echo "\${D}"`:                    "$${D}",
		`sudo¦sh¦-c¦chown ${USER} a`:            "behind sudo",
		`sh¦-c¦ssh nas 'cd ${PWD} && make'`:     "behind ssh",
		`ssh¦nas¦ls ${HOME}`:                    "$HOME",
		`docker¦run¦image¦sh¦-c¦ls "${HOME}/a"`: "behind docker",
		`sh¦-c¦ffmpeg ${FLAGS}`:                 "eval",
	} {
		words := strings.Split(line, "¦")
		command, doubt := LeaveVariables(&task.StageSpec{Command: words, Env: env})
		if doubt == nil || !slices.Equal(command, words) {
			t.Errorf("%s has become %q, with the doubt %v; want it unchanged, with one", line, command, doubt)
		} else if text := doubt.Error(); !strings.Contains(text, want) || strings.Contains(text, "secret") {
			t.Errorf("%s: got %q, want %q and no value in it", line, text, want)
		}
	}
}

// A machine with the release before expands the command as any other text.
func TestALeftVariableNeedsNothingButPlainExpansion(t *testing.T) {
	systemtest.NeedUnixPrograms(t, "sh", "env")
	command, _ := LeaveVariables(&task.StageSpec{Command: []string{"sh", "-c", `OUT="${OUT}/red"; for f in "${OUT}"; do echo ${f}; done`}})
	script, _ := task.ExpandVars(command[2], maxWord, task.Lookup([]task.KV{{Name: "OUT", Value: "{a b}"}}))
	for _, environ := range [][]string{{}, {"OUT={a b}"}} {
		c := exec.Command("sh", "-c", script)
		c.Env = environ
		if got, err := c.CombinedOutput(); string(got) != "{a b}/red\n" {
			t.Errorf("%s with %q printed %q, %v; want {a b}/red", script, environ, got, err)
		}
	}
}
