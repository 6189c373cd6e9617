// Package adopt gives today's defaults to a job that was stored or posted with those of 0.13.0 or earlier. It is pure.
//
// No other package knows those defaults, except Apply, which replays old logs. Specs pass through here at three places:
//
//   - The API adopts each spec that it receives.
//   - The leader adopts all that the ledger stores, once the cluster has the level for it (fsm.AdoptSpec and fsm.AdoptChannel).
//   - A worker adopts each spec that it gets, because the ledger may still have an old one.
//
// Adopting never fails. What a stored job file does not tell, such as whether it asks for retries, stays as the spec has it.
package adopt
