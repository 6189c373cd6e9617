// Package async wakes goroutines that wait for a change. It knows neither what changed nor who waits.
//
// A Signal wakes all goroutines that are already waiting. Wake signals one goroutine, and the signal stays pending while that goroutine is
// busy. Sleep, Wait and WaitFor wait for a duration, a signal, or the first of the two. A Queue hands work to a background goroutine.
// A Backoff says how long to wait between tries. Dice returns a machine's random numbers, which follow a seed in simulations.
package async
