// Package lazy compiles regular expressions at their first use. Most commands need few of them, and compiling all would slow down each start.
package lazy

import (
	"regexp"
	"sync"
)

// Regexp returns a function that returns the compiled expression. That function panics if the expression is invalid.
func Regexp(expr string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(expr) })
}
