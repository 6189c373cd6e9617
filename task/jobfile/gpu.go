package jobfile

import (
	"fmt"
	"slices"
	"strings"

	"lanjobs/task"
)

// milliGPU parses a part of one card or a number of cards, and returns it in thousandths.
func milliGPU(s string) (int, bool) {
	m, ok := milliCPU(s)
	return m, s == "0" || ok && task.ValidMilliGPU(m)
}

func suggestGPU(s string) string {
	f, isNumber := decimal(s)
	_, isSize := megabytes(s)
	switch p, isPercent := percent(s); {
	case isPercent && p > 0:
		return "write " + task.GPUPart(float64(p)/100)
	case isSize:
		return "write gpu_memory: " + s
	case isNumber && f > task.MaxGPUs:
		return fmt.Sprintf("a task can have at most %d cards, all on one machine", task.MaxGPUs)
	case isNumber && f < 1:
		return "write a part with at most three decimals, from 0.001 to 0.999"
	}
	return "gpu is a whole number or a part of one card: 0.5, 1, 2"
}

// gpuOf returns what a stage asks of graphics cards. Either key in a stage replaces both keys of the top level.
func gpuOf(s *scope) (milli, memoryMB int) {
	milli, asksPart := s.values["resources.gpu"].(int)
	memoryMB, asksMemory := s.values["resources.gpu_memory"].(int)
	if !asksPart && !asksMemory && s.outer != nil {
		return gpuOf(s.outer)
	}
	return milli, memoryMB
}

// gpuNotes warns about a stage that seems to use a card without reserving it, or that chooses a card itself.
func gpuNotes(st *task.StageSpec) (out []string) {
	if st.Resources.Cards() > 0 {
		for _, kv := range st.Env {
			if kv.Name == task.GPUNvidia.Variable() || kv.Name == task.GPUAMD.Variable() {
				out = append(out, "lanjobs sets "+kv.Name+" to the card that it has reserved, whatever env says. Remove it")
			}
		}
		return out
	}
	asks := func(r task.Requirement) bool {
		return r.Label == task.GPULabel && r.Accepts("true", true) && r.Op != task.OpNotEqual || r.Label == task.GPUVendorLabel && r.Op != task.OpNotEqual
	}
	if i := slices.IndexFunc(st.Require, asks); i >= 0 {
		out = append(out, fmt.Sprintf("require: [%s]: this reserves no card. Add resources: {gpu: 1}", st.Require[i]))
	}
	if text := strings.Join(st.Texts(), "\n"); strings.Contains(text, "$"+task.GPUVar) || strings.Contains(text, "${"+task.GPUVar+"}") {
		out = append(out, "$"+task.GPUVar+" is not set, because stage "+st.Name+" reserves no card. Add resources: {gpu: 1}")
	}
	return out
}
