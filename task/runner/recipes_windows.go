package runner

// recipeWords returns nil, because lanjobs does not read the command lines of other processes on Windows.
func recipeWords(string) map[string]bool { return nil }
