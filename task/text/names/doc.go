// Package names validates names that users type. It is separate from package task because it uses Unicode tables, which change between Go
// versions, and the ledger must behave the same on every machine.
package names
