package task

// Map returns the result of f for each item. It never returns nil.
func Map[T, U any](items []T, f func(T) U) []U {
	out := make([]U, len(items))
	for i, item := range items {
		out[i] = f(item)
	}
	return out
}

// Strings converts values of a string type, such as JobState, to plain strings.
func Strings[T ~string](values []T) []string {
	return Map(values, func(v T) string { return string(v) })
}
