// Package failing finds the machines on which attempts fail although their shards succeed elsewhere. Alerts and the list of nodes show the
// result. It has no effect on placement, which judges each stage by itself (package plan).
//
// Nothing is stored. A Scan reads the shards' histories in small steps, so that Apply never waits long.
package failing
