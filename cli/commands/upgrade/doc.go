// Package upgrade implements lanjobs upgrade. It finds and checks the programs that a person names, sends them to the cluster, and shows the
// progress. The cluster does the rest (node/machine/upgrade), so the upgrade goes on if this command ends.
package upgrade
