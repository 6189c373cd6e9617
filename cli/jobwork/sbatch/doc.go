// Package sbatch checks a job whose scripts were written for Slurm's sbatch. To a shell, their #SBATCH lines are comments and the index of
// an array is empty, so such a job would succeed with a part of its results. The package refuses that, and translates nothing.
//
//	check.go     whether an array gets its index
//	scripts.go   which scripts a stage executes, and their #SBATCH lines
//
// # When something fails
//
//	a script is not on this machine, or cannot be read   it is not checked
//	a variable or an item is a part of its name          it is not checked
//	a script starts another one                          that one is not checked
//	a refused job is right after all                     it runs once its env has SLURM_ARRAY_TASK_ID, which may be empty
package sbatch
