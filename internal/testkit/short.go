package testkit

import "testing"

// SkipIfShort skips the test under -short.
func SkipIfShort(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("not in the short form")
	}
}

// BenchmarkProblemSize returns a benchmark's problem size: normalSize, or shortModeSize under -short, which only checks that
// it runs.
func BenchmarkProblemSize(normalSize, shortModeSize int) int {
	if testing.Short() {
		return shortModeSize
	}
	return normalSize
}
