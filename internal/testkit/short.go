package testkit

import "testing"

// SkipIfShort skips the test under -short.
func SkipIfShort(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("not in the short form")
	}
}

// BenchmarkProblemSize returns a benchmark's problem size. That is normally normalSize. Under -short it is shortModeSize, because
// that mode only checks that the benchmark runs.
func BenchmarkProblemSize(normalSize, shortModeSize int) int {
	if testing.Short() {
		return shortModeSize
	}
	return normalSize
}
