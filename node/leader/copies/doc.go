// Package copies chooses the machines that store the second copy of task logs and of result files. It takes the ledger and the machines'
// loads, and moves no data: packages worker and transfer do that.
//
// A good place for a copy does not fail together with the source, has a fast link to it, and is usually online. In a large cluster it is
// one of the few machines that follow the source in the ledger, so that the copies are spread over all.
package copies
