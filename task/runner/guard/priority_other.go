//go:build !linux

package guard

import "context"

// adjustPriorities does nothing, because only Linux has autogroups.
func (*guard) adjustPriorities(context.Context) {}
