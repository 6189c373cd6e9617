// Package e2e tests the built program: real nodes on loopback (TestProc) and in network namespaces (TestNet), the Windows program under
// Wine, and the ARM programs under qemu. The tests need the tag e2e; run them with make e2e.
//
// They wait for conditions, use leases longer than any wait, and check the order of events instead of durations.
//
// Their nodes run as with --tempo 5, so that a stall of the machine causes no election, and no test allows for one. Earlier releases keep
// the default. So do the tests whose names end in AtDefaultTempo: those of failover times, slow links and the README. These run one at a
// time, and only work of a low priority may run beside them.
package e2e
