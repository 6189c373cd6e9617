// Package monitor has no code. Its packages tell people what the cluster does, and what goes wrong.
//
//	alerts    is a pure function that the leader calls: from the ledger, it says which alerts to open and close, and which messages are due
//	notify    sends such a message to a phone, a chat, a mailbox or a script. The leader then records that it has arrived
//	observe   turns the ledger's events into the audit log, and keeps metrics and the history of the last day
package monitor
