// Package crontab implements lanjobs schedule import, which makes a schedule of each line of a crontab.
//
// The schedules are ordinary job files, so the cluster knows nothing of crontabs. Labels say which line each one came from. The import
// never changes a crontab or an existing schedule, and creates schedules paused: only a person can know that cron no longer runs a line.
// So an import that fails halfway can be repeated.
//
// DESIGN.md has the rules.
package crontab
