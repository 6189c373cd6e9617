// Package format has no code. Its packages say how data is sent and stored. Each released format stays readable.
//
//	apitype    the API's endpoints, with the types of their bodies and replies
//	wire       the binary form of the ledger, and of the most frequent messages between nodes
//	warning    the kinds of warnings that attempts report, and their sentences
//	legacy     the keys, JSON fields and backups of version 0.0.1
package format
