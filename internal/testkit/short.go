package testkit

import "testing"

// Long leaves a test out of its suite's short form.
func Long(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("not in the short form")
	}
}

// Size returns the size of a benchmark. With -short it is tiny, and only shows that the benchmark works.
func Size(usual, tiny int) int {
	if testing.Short() {
		return tiny
	}
	return usual
}
