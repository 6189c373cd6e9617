// Package wrongclock lets tests run lanjobs with another date.
package wrongclock
