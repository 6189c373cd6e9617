// Work is the program that the jobs of make chaos run. It tells the test all that it does, through the pipe $LEDGER.
//
// It never stops because its lease may have ended. That is left to lanjobs, and the test checks it.
package main
