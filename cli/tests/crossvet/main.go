// Crossvet runs the checks of go vet on the source alone. go vet first compiles every dependency, which takes minutes for a system whose
// build is not cached. GOOS chooses the system.
package main

import (
	"golang.org/x/tools/go/analysis/multichecker"
	"golang.org/x/tools/go/analysis/suite/vet"
)

func main() { multichecker.Main(vet.Suite...) }
