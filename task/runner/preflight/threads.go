package preflight

import (
	"strconv"

	"lanjobs/task"
)

// threadVars returns the variables that keep numerical libraries from starting a thread for every core. A stage without resources.cpu gets
// none, because the last task of a list should use all cores. A fraction is rounded up, so that the task can use all that it has reserved.
//
// OpenBLAS and MKL follow OMP_NUM_THREADS unless their own variables are set. So these stay unset: they would overrule a script that sets
// OMP_NUM_THREADS itself.
func threadVars(r task.Resources) []task.KV {
	const milliPerCore = 1000
	if r.MilliCPU <= 0 {
		return nil
	}
	threads := strconv.Itoa((r.MilliCPU + milliPerCore - 1) / milliPerCore)
	return []task.KV{{Name: "OMP_NUM_THREADS", Value: threads}, {Name: "VECLIB_MAXIMUM_THREADS", Value: threads}}
}
