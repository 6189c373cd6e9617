package nodeadmin

// packagedProgram is where the deb and rpm packages put lanjobs. Their scripts in cli/packaging/linux look for it in the service's unit.
const packagedProgram = "/usr/bin/lanjobs"

// serviceProgram returns the program that a service is to run: usually a copy of the running one. A system service runs the package's
// program itself. A copy would miss the package's upgrades, and would come before it in PATH.
func serviceProgram(running, copied string, user bool) string {
	if running == packagedProgram && !user {
		return running
	}
	return copied
}
