// Package slurm reads scripts that were written for Slurm's sbatch. To a shell their #SBATCH lines are comments, and Slurm's variables
// are empty, so such a script succeeds with wrong results. The package is pure: its caller reads the files.
//
//	header.go    the options of the #SBATCH lines. array.go and limits.go read their values
//	uses.go      which of Slurm's variables a script needs. guards.go finds the tests that make one optional
//	targets.go   where the value of a variable goes: to the log, a file or a program
//	absence.go   what a script does if its test finds no index
//	command.go   which script a command executes
//	advice.go    what a line of lanjobs run lacks for that script. variables.go has the values for Slurm's variables
//	explain.go   that advice in sentences, with the corrected line
//
// # When something fails
//
//	an option is unknown, or its value is not valid   it is named as left out
//	a script is not one of sh, or cannot be parsed    only its header counts
//	a script starts another one                       that one is not read
package slurm
