// Package samework tests the table in task/samework.go together with the packages that use it.
package samework
