// Package e2e tests the built program: real nodes on loopback (TestProc) and in network namespaces (TestNet), the Windows program under
// Wine, and the ARM programs under qemu. The tests need the tag e2e; run them with make e2e.
//
// They wait for conditions, use leases longer than any wait, and check the order of events instead of durations.
package e2e
