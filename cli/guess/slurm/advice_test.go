package slurm

import (
	"slices"
	"strings"
	"testing"
)

func TestOptionsBecomeFlags(t *testing.T) {
	for _, c := range []struct{ options, pipe, flags, leftOut string }{
		{options: "--array=1-4", pipe: "seq 1 4", flags: "--lines - --name x"},
		{options: "-a 0-15:4%2 -J fit", pipe: "seq 0 4 12", flags: "--lines - -j 2 --name fit"},
		{options: "-a7,1,3,3%9", pipe: `printf '%s\n' 1 3 7`, flags: "--lines - --name x"},
		{options: "--arr [0,6,16-32]", pipe: `(printf '%s\n' 0 6; seq 16 32)`, flags: "--lines - --name x"},
		{options: "--time=30", flags: "--set timeout=30m"},
		{options: "-t 1:30", flags: "--set timeout=2m"},
		{options: "--time 1:30:00", flags: "--set timeout=1h30m"},
		{options: "-Wt1-12", flags: "--set timeout=36h"},
		{options: "--time=1-0:30", flags: "--set timeout=24h30m"},
		{options: "--time=2-00:00:01", flags: "--set timeout=48h1m"},
		{options: "--time=5\n#SBATCH --time=0 # --mem=1"},
		{options: "--time=UNLIMITED"},
		{options: "--time=soon", leftOut: "--time=soon"},
		{options: "--mem=4000", flags: "--set resources.memory=4000Mi"},
		{options: `--mem="4gb"`, flags: "--set resources.memory=4Gi"},
		{options: "--mem=1025K", flags: "--set resources.memory=2Mi"},
		{options: "--mem=0 --mem-per-cpu=1G", leftOut: "--mem=0 --mem-per-cpu=1G"},
		{options: "-c 4", flags: "--set resources.cpu=4 --set env.SLURM_CPUS_PER_TASK=4"},
		{options: "--gres=gpu", flags: "--gpu 1"},
		{options: "--gres=gpu:2", flags: "--gpu 2"},
		{options: "--gres=gpu:a100:2,tmp:9G", flags: "--gpu 2", leftOut: "the GPU type a100, --gres=tmp:9G"},
		{options: "--exclusive -N 2\ntrue\n#SBATCH --time=1", leftOut: "--exclusive -N 2"},
	} {
		text := "#!/bin/sh\n\n##SBATCH --mem=1\n#SBATCH " + c.options + "\n"
		for _, saved := range []string{text, "\ufeff" + strings.ReplaceAll(text, "\n", "\r\n")} {
			a := Parse("x.sh", saved).Advise(Line{MayBePipe: true})
			if a.Pipe != c.pipe || strings.Join(a.Flags, " ") != c.flags || strings.Join(a.LeftOut, " ") != c.leftOut {
				t.Errorf("%q: %+v, want %+v", saved, a, c)
			}
		}
	}
}

func TestOnlyAScriptThatLacksSomethingGetsANote(t *testing.T) {
	const note, nothing = "a note", "nothing"
	const array = "#SBATCH --array=1-4\n"
	for _, c := range []struct{ command, script, want string }{
		{"./x", array, note},
		{"nice -n 5 bash -eo pipefail x", array, note},
		{"sh -c ./x", array, note},
		{"./x", array + "echo ${SLURM_ARRAY_TASK_ID:-1}", note},
		{"./x", array + "echo ${SLURM_ARRAY_TASK_ID:-$1}", note},
		{"./x", array + `d=a; if [ -n "$SLURM_ARRAY_TASK_ID" ]; then echo $d; fi`, note},
		{"./x", "echo $((SLURM_ARRAY_TASK_ID - 1))", note},
		{"./x", "echo ${a[SLURM_ARRAY_TASK_ID]}", note},
		{"./x", `[ "$SLURM_ARRAY_TASK_ID" -eq 1 ] && echo`, note},
		{"./x", "cd $SLURM_SUBMIT_DIR", note},
		{"sh -c echo$SLURM_ARRAY_TASK_ID", "", note},
		{"./x", "#SBATCH --time=1\necho ${SLURM_CPUS_PER_TASK:-1}", note},
		{"./x", array + ": ${SLURM_ARRAY_TASK_ID:=1}; echo $SLURM_ARRAY_TASK_ID", note},
		{"./x", array + `if [ -z "$SLURM_ARRAY_TASK_ID" ]; then SLURM_ARRAY_TASK_ID=1; mkdir -p d; fi`, note},
		{"./x", array + `[ -n "$SLURM_ARRAY_TASK_ID" ] || export SLURM_ARRAY_TASK_ID="1"`, note},
		{"./x", array + `if [ -z "$SLURM_ARRAY_TASK_ID" ]; then i=1; else i=$SLURM_ARRAY_TASK_ID; fi; fit $i`, note},
		{"./x", array + `if [ -z "$SLURM_ARRAY_TASK_ID" ]; then echo no index; exit; fi`, note},
		{"./x", array + `if [ -n "$SLURM_ARRAY_TASK_ID" ]; then for i in a b; do fit $i; done; fi`, note},
		{"./x", array + `if [ -z "$SLURM_ARRAY_TASK_ID" ]; then for i in 1 2 3 4; do echo $i; done; else echo $SLURM_ARRAY_TASK_ID; fi`, note},
		{"./x", array + `if [[ -v SLURM_ARRAY_TASK_ID ]]; then fit $SLURM_ARRAY_TASK_ID; else fit --all; fi`, note},
		{"./x", array + `if [ ! -z "$SLURM_ARRAY_TASK_ID" ]; then i=$SLURM_ARRAY_TASK_ID; else i=$(seq 4); fi`, note},
		{"./x", array + `[ "$SLURM_ARRAY_TASK_ID" = "" ] && exec fit --all`, note},
		{"./x", array + `case "$SLURM_ARRAY_TASK_ID" in "") fit --all;; *) fit $SLURM_ARRAY_TASK_ID;; esac`, note},
		{"./x", `echo "job $SLURM_JOB_ID" >&2; echo 42`, note},
		{"./x", `printf '%s\n' $SLURM_NTASKS 2>/dev/null; fit ${SLURM_NTASKS:-1}`, note},
		{"./x", `{ echo $SLURM_JOB_ID >/dev/stderr; fit; } >out`, note},
		{"./x", `echo $SLURM_ARRAY_TASK_ID`, note},
		{"./x", `echo $SLURM_JOB_ID; fit $SLURM_JOB_ID`, note},
		{"./x", `echo $SLURM_JOB_ID >out`, note},
		{"./x", `{ echo $SLURM_JOB_ID; } >out`, note},
		{"./x", `echo 42 >out.$SLURM_JOB_ID`, note},
		{"./x", `echo $SLURM_JOB_ID | fit`, note},
		{"./x", `a=$(echo $SLURM_JOB_ID)`, note},
		{"./x", `echo "$(fit $SLURM_JOB_ID)"`, note},
		{"./x", `echo $(($SLURM_JOB_ID % 1000))`, note},
		{"./x", `printf -v a %s $SLURM_JOB_ID`, note},
		{"./x 3", array + ": ${SLURM_ARRAY_TASK_ID:=$1}", nothing},
		{"./x 3", array + `if [ -z "$SLURM_ARRAY_TASK_ID" ]; then SLURM_ARRAY_TASK_ID=$1; fi`, nothing},
		{"./x", ": ${SLURM_ARRAY_TASK_ID:=1}; echo $SLURM_ARRAY_TASK_ID", nothing},
		{"cat x", array, nothing},
		{"sbatch ./x", array, nothing},
		{"bash -n x", array, nothing},
		{"env SLURM_ARRAY_TASK_ID={} ./x", array + "#SBATCH -J fit -p gpu\necho $SLURM_ARRAY_TASK_ID", nothing},
		{"./x 3", array + "echo ${SLURM_ARRAY_TASK_ID:-$1}", nothing},
		{"./x 3", array + `if [ -z "$SLURM_ARRAY_TASK_ID" ]; then i=$1; else i=$SLURM_ARRAY_TASK_ID; fi`, nothing},
		{"./x", array + "for SLURM_ARRAY_TASK_ID in 1 2; do echo $SLURM_ARRAY_TASK_ID; done", nothing},
		{"./x", `if [ -n "$SLURM_JOB_ID" ]; then cd $SLURM_SUBMIT_DIR; fi`, nothing},
		{"./x", `[[ -v SLURM_JOB_ID ]] && cd $SLURM_SUBMIT_DIR`, nothing},
		{"./x", `if [ "$SLURM_JOB_ID" != "" ]; then cd $SLURM_SUBMIT_DIR; fi`, nothing},
		{"./x", `if [ "${SLURM_NTASKS:-0}" -gt 1 ]; then echo $SLURM_NTASKS; fi`, nothing},
		{"./x", `case "$SLURM_JOB_ID" in "") ;; *) cd $SLURM_SUBMIT_DIR;; esac`, nothing},
		{"./x", "cat > job <<'END'\n" + array + "echo $SLURM_ARRAY_TASK_ID\nEND\n# $SLURM_JOB_ID", nothing},
	} {
		got := nothing
		for _, s := range ExecutedBy(strings.Fields(c.command), func(string) string { return c.script }) {
			if s.Advise(Line{MayBePipe: true}).HasFindings() {
				got = note
			}
		}
		if got != c.want {
			t.Errorf("%s with %q gets %s, want %s", c.command, c.script, got, c.want)
		}
	}
}

func TestAJobIDThatMayBeANumberGetsNoText(t *testing.T) {
	for script, isUnknown := range map[string]bool{
		"echo $((SLURM_JOB_ID % 1000))":               true,
		"echo $((${SLURM_ARRAY_JOB_ID:-0} % 1000))":   true,
		"fit --seed=$SLURM_JOBID":                     true,
		"seed=$SLURM_JOB_ID; echo $((seed % 1000))":   true,
		"echo $SLURM_JOB_ID | fit":                    true,
		"echo $SLURM_JOB_ID; fit >out.$SLURM_JOB_ID":  false,
		"fit $SLURM_SUBMIT_DIR; echo $SLURM_JOBID >a": false,
	} {
		a := Parse("x.sh", "#SBATCH --array=1-4\n"+script).Advise(Line{MayBePipe: true})
		hasText := strings.Contains(strings.Join(a.Flags, " "), "LANJOBS_JOB_ID")
		if hasText == isUnknown || len(a.Unknown) > 0 != isUnknown {
			t.Errorf("%s: %+v", script, a)
		}
	}
}

func TestAConstantIndexInASourcedFileGetsANote(t *testing.T) {
	files := map[string]string{"./x": "#SBATCH --array=1-4\n. ./defaults", "./defaults": ": ${SLURM_ARRAY_TASK_ID:=1}"}
	found := ExecutedBy([]string{"./x"}, func(name string) string { return files[name] })
	if a := found[0].Advise(Line{}); !a.HasFindings() {
		t.Errorf("got no findings, want the ignored array: %+v", a)
	}
}

func TestALiteralCdIsFollowed(t *testing.T) {
	files := map[string]string{"d/fit.sh": "cd $SLURM_SUBMIT_DIR", "/e/fit.sh": "cd $SLURM_SUBMIT_DIR"}
	for text, want := range map[string]int{
		"cd d && ./fit.sh":        1,
		"cd d; cd /e; sh fit.sh":  1,
		"cd d && /e/fit.sh":       1,
		"cd e && d/fit.sh":        0,
		"cd $a && ../d/fit.sh":    0,
		"cd d && cd && sh fit.sh": 0,
	} {
		found := ExecutedBy([]string{"sh", "-c", text}, func(name string) string { return files[name] })
		if len(found) != want {
			t.Errorf("%s executes %d scripts, want %d", text, len(found), want)
		}
		for _, s := range found {
			if a := s.Advise(Line{Dir: "/start"}); !slices.Contains(a.Unknown, "SLURM_SUBMIT_DIR") {
				t.Errorf("%s gets the folder that it has left: %+v", text, a)
			}
		}
	}
}
