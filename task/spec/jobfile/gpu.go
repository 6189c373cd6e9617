package jobfile

import (
	"fmt"

	"lanjobs/task"
)

// milliGPU parses a fraction of one GPU or a number of GPUs, and returns it in thousandths.
func milliGPU(s string) (int, bool) {
	m, ok := milliCPU(s)
	return m, s == "0" || ok && task.ValidMilliGPU(m)
}

func suggestGPU(s string) string { return GPUAdvice(s, "gpu_memory:") }

// GPUAdvice says what to write instead of a wrong number of GPUs, and returns "" for a right one. memoryKey is how the user asks for
// a size instead.
func GPUAdvice(s, memoryKey string) string {
	if _, ok := milliGPU(s); ok {
		return ""
	}
	f, isNumber := decimal(s)
	_, isSize := megabytes(s)
	switch p, isPercent := percent(s); {
	case isPercent && p > 0:
		return "write " + task.GPUPart(float64(p)/100)
	case isSize:
		return "write " + memoryKey + " " + s
	case isNumber && f > task.MaxGPUs:
		return fmt.Sprintf("a task can have at most %d GPUs, all on one machine", task.MaxGPUs)
	case isNumber && f < 1:
		return "write a fraction with at most three decimals, from 0.001 to 0.999"
	}
	return "gpu is a whole number or a fraction of one GPU: 0.5, 1, 2"
}

// SizeAdvice says what to write instead of a wrong size, and returns "" for a right one.
func SizeAdvice(s string) string {
	if _, ok := megabytes(s); ok {
		return ""
	}
	return suggestSize(s)
}

// gpuOf returns what a stage asks of GPUs. Either key in a stage replaces both keys of the top level.
func gpuOf(s *scope) (milli, memoryMB int) {
	milli, asksPart := s.values["resources.gpu"].(int)
	memoryMB, asksMemory := s.values["resources.gpu_memory"].(int)
	if !asksPart && !asksMemory && s.outer != nil {
		return gpuOf(s.outer)
	}
	return milli, memoryMB
}
