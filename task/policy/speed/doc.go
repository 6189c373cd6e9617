// Package speed estimates how long a shard takes on each machine. It is pure, and knows neither the ledger nor placement.
//
// The estimate has three layers, and each corrects the one before:
//
//  1. The CPU probe of each machine, as far as the work uses the CPU.
//  2. How the machine has differed from its probe in other work.
//  3. How it has differed in this work: in an earlier run, and then in this one.
//
// The probes are compared by their scores. A stored probe without a score is compared by the test of version 0.6.0.
//
// Machines are compared only within one stage of one spec, because the items of another run may be heavier. The more the run times of a
// stage scatter, the more attempts it takes to move an estimate. Times and sizes are averaged as logarithms, which damps outliers.
//
// Only the leader computes. The ledger stores its results as a Book, so the formulas may change in any release, and rounding cannot make
// two members differ. A wrong estimate costs time and changes no result.
package speed
