package testkit

import "testing"

// SkipIfShort skips the test under -short.
func SkipIfShort(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("not in the short form")
	}
}

// BenchmarkProblemSize returns a benchmark's problem size: the usual size, or the tiny size under -short, which only checks that
// it runs.
func BenchmarkProblemSize(usual, tiny int) int {
	if testing.Short() {
		return tiny
	}
	return usual
}
