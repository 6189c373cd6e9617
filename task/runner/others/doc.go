// Package others finds out which programs run on this machine besides lanjobs and its tasks, and how much of the CPUs they use.
//
// It adds up the CPU time of those programs, instead of subtracting that of tasks from the machine's: a task that ends between two
// looks would be missed, and would count as the owner's load. On macOS and Windows it is the owner's short processes that are missed.
//
// Measure answers the opposite question: which processes belong to some tasks, and what do they use now?
package others
