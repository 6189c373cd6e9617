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

// gpuAdvice says how to write a number of GPUs. memoryKey is how the user asks for a size instead.
func gpuAdvice(memoryKey string) string {
	return fmt.Sprintf("write 1 to %d, or 0.001 to 0.999 for a part of one GPU; a size belongs in %s", task.MaxGPUs, memoryKey)
}

// GPUAdvice returns gpuAdvice for a wrong number of GPUs, and "" for a right one.
func GPUAdvice(s, memoryKey string) string {
	if _, ok := milliGPU(s); ok {
		return ""
	}
	return gpuAdvice(memoryKey)
}

// SizeAdvice says what to write instead of a wrong size, and returns "" for a right one.
func SizeAdvice(s string) string {
	if _, ok := megabytes(s); ok {
		return ""
	}
	return sizeAdvice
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
