// Package alerts implements the commands that list and silence alerts, change their rules, and set up notification channels.
package alerts
