// Package sleepwatch decides when a node counts as asleep, from the notices of its system and from what that system says when it is asked.
// It knows neither what the node does before a sleep, nor how a system is asked.
//
// A sleeping Mac wakes many times a night with its display off, often for 45 seconds. It announces neither such a dark wake nor the sleep
// that follows. So a node that has announced its sleep goes back to work only when the machine is fully awake. Time that it has spent
// awake proves nothing on a Mac, and elsewhere it does not add up over several wakings.
//
// # When something fails
//
//	the notice of a waking is lost        a Mac works again when it has been fully awake for 10 seconds, another machine after a minute
//	the sleep is called off in silence    the node works again after a minute
//	the notice of a sleep is lost         a Mac that finds itself in a dark wake prepares for the next sleep then
//	a Mac cannot say how awake it is      it works again after its notice, or after five minutes without a sleep
package sleepwatch
