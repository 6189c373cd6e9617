package jobtext

import (
	"fmt"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/text/names"
)

// UnreservedCard returns the condition by which a stage asks for a machine with a GPU, if the stage reserves none.
func UnreservedCard(st *task.StageSpec) (r task.Requirement, found bool) {
	i := slices.IndexFunc(st.Require, func(r task.Requirement) bool {
		asksForGPU := r.Label == task.GPUVendorLabel || r.Label == task.GPULabel && r.Accepts("true", true)
		return r.Op != task.OpNotEqual && asksForGPU
	})
	if i < 0 || st.Resources.Cards() > 0 {
		return r, false
	}
	return st.Require[i], true
}

// gpuNotes warns about a stage that seems to use a GPU without reserving it, or that chooses a GPU itself.
func gpuNotes(st *task.StageSpec) (out []string) {
	if st.Resources.Cards() > 0 {
		for _, kv := range st.Env {
			if kv.Name == task.GPUNvidia.Variable() || kv.Name == task.GPUAMD.Variable() {
				out = append(out, "lanjobs sets "+kv.Name+" to the GPU that it has reserved, whatever env says. Remove it")
			}
		}
		return out
	}
	if r, found := UnreservedCard(st); found {
		out = append(out, fmt.Sprintf("require: [%s]: this reserves no GPU. Add resources: {gpu: 1}", r))
	}
	if text := strings.Join(st.Texts(), "\n"); strings.Contains(text, "$"+task.GPUVar) || strings.Contains(text, "${"+task.GPUVar+"}") {
		out = append(out, "$"+task.GPUVar+" is not set, because stage "+st.Name+" reserves no GPU. Add resources: {gpu: 1}")
	}
	return out
}

// imageNotes warns where a stage with an image does not do what it seems to say.
func imageNotes(st *task.StageSpec) (out []string) {
	if st.Image != "" && len(st.Programs) > 0 {
		out = append(out, "placement.programs chooses machines by their own programs, which a container cannot run. If the image has "+st.Programs[0]+", remove it from the list")
	}
	if i := slices.IndexFunc(st.ImageArgs, hasVars); i >= 0 {
		out = append(out, "the variable in "+names.Quote(st.ImageArgs[i])+" is not replaced, because image_args are passed on unchanged. To mount a folder: placement: {paths: [FOLDER]}")
	}
	return out
}

// paramNotes warns about variables in scripts that no parameter sets.
func paramNotes(spec *task.Spec) (out []string) {
	if len(spec.Params) == 0 {
		return nil
	}
	var scripts []string
	for _, st := range spec.Stages {
		scripts = append(scripts, st.Run, st.Setup)
	}
	known := task.Map(task.ParamVars(spec.Params), func(kv task.KV) string { return kv.Name })
	for _, name := range task.NamesIn(task.ParamPrefix, scripts...) {
		if name != task.ParamPrefix && !slices.Contains(known, name) {
			out = append(out, strings.TrimSuffix("$"+name+" is not set by any parameter; "+names.DidYouMean(known, name), "; "))
		}
	}
	return out
}
