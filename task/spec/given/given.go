package given

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"slices"

	"lanjobs/task"
	"lanjobs/task/spec/origin"
)

// Same reports whether two specs come from the same job file, recipe or typed command, with the same values and inputs. Both must be what
// lanjobs has made of their Source: a program that writes a spec itself may put anything there.
func Same(a, b *task.Spec) bool {
	these, those := a.Only(task.ForKey), b.Only(task.ForKey)
	if !maps.Equal(givenVariables(a), givenVariables(b)) || !sameJobInputs(these, those) {
		return false
	}
	name := recipeOf(a)
	if name != "" && name == recipeOf(b) {
		return maps.Equal(origin.Of(a).SetKeys(), origin.Of(b).SetKeys()) && sameInputsOfCommonStages(these, those)
	}
	return sameJobFile(a, b) && slices.EqualFunc(these.Stages, those.Stages, sameStageInputs)
}

// sameJobInputs compares the inputs that belong to no single stage.
func sameJobInputs(a, b *task.Spec) bool {
	return maps.Equal(givenParams(a), givenParams(b)) && sameSentFiles(a, b) && exactSum(*a) == exactSum(*b)
}

// exactSum returns a hash of those inputs of a job that every version stores alike.
func exactSum(spec task.Spec) [sha256.Size]byte {
	spec.Params = nil
	spec.Files = nil
	spec.Stages = nil
	return spec.Sum()
}

// exactStageSum returns a hash of those inputs of a stage that every version stores alike. Its variables and files are compared with those
// of the whole job.
func exactStageSum(st task.StageSpec) [sha256.Size]byte {
	st.Env = nil
	st.Files = nil
	st.ItemFiles = nil
	st.OwnFiles = task.OwnFiles{}
	st.SameFiles = nil
	if len(st.Items) == 0 { // the columns are those of shards.from, which differ between the versions of a recipe
		st.Columns = nil
	}
	return (&task.Spec{Stages: []task.StageSpec{st}}).Sum()
}

// givenParams returns the values of parameters. Defaults are part of the job file.
func givenParams(spec *task.Spec) map[string]string {
	values := map[string]string{}
	for _, p := range spec.Params {
		if p.Given {
			values[p.Name] = p.Value
		}
	}
	return values
}

// givenVariables returns the values of --set env.NAME.
func givenVariables(spec *task.Spec) map[task.KV]bool {
	set := map[task.KV]bool{}
	for _, kv := range origin.Of(spec).Variables() {
		set[kv] = true
	}
	return set
}

func sameSentFiles(a, b *task.Spec) bool {
	these, those := sentFiles(a), sentFiles(b)
	dropUnshared(these, those)
	dropUnshared(those, these)
	return maps.EqualFunc(these, those, sameFile)
}

func sentFiles(spec *task.Spec) map[string]task.File {
	files := map[string]task.File{}
	for _, f := range spec.AllFiles() {
		if f.IsFolder() && f.Size == 0 { // earlier releases sent no empty folders
			continue
		}
		if f.Size == 0 { // which files are small enough to be embedded is up to the version
			sum := sha256.Sum256(f.Data)
			f.Size, f.Sum = int64(len(f.Data)), cmp.Or(f.Sum, task.Sum(hex.EncodeToString(sum[:])))
		}
		files[f.Name] = f
	}
	return files
}

// sameFile compares two files. One that machines read from the submitting machine has no checksum.
func sameFile(a, b task.File) bool {
	return a.Size == b.Size && a.Perm() == b.Perm() && a.Sum == b.Sum
}

// sameInputsOfCommonStages compares the stages that two versions of a recipe both have.
func sameInputsOfCommonStages(a, b *task.Spec) bool {
	for _, stage := range a.Stages {
		i := b.Stage(stage.Name)
		if i >= 0 && !sameStageInputs(stage, b.Stages[i]) {
			return false
		}
	}
	return true
}

// sameStageInputs compares what a stage has read from outside of its job file.
func sameStageInputs(a, b task.StageSpec) bool {
	return exactStageSum(a) == exactStageSum(b) && sameFingerprints(a.SameFiles, b.SameFiles)
}

// sameFingerprints compares the files that both stages have a fingerprint of. Which files get one is up to the version.
func sameFingerprints(a, b *task.SameFiles) bool {
	if a == nil || b == nil {
		return true
	}
	return agree(slices.Concat(a.Paths, a.Preferred), slices.Concat(b.Paths, b.Preferred)) && agree(a.Trees, b.Trees)
}

func agree(these, those []task.SamePath) bool {
	for _, a := range these {
		differs := func(b task.SamePath) bool {
			return a.Path == b.Path && (a.Prints != b.Prints || !slices.Equal(a.At, b.At))
		}
		if slices.ContainsFunc(those, differs) {
			return false
		}
	}
	return true
}
