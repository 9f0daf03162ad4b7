// Package testkit provides common test helpers: keys (Key), polling (Eventually), free ports (FreeAddress), time
// (RunInVirtualTime, SleepIfMonthEndsWithin) and external programs (ToolPath). Its subpackages provide processes and larger
// fixtures. On Linux, a test binary that imports testkit skips fsync, unless it is built with the e2e tag.
//
// Only tests and the programs in scripts/e2e and scripts/ import testkit. Its only imports from this module are registry/jws and
// internal/timeutil, so the internal tests of any other package can use it without an import cycle.
package testkit

// The function must panics if err is not nil. Use it for errors that only a mistake in the test can cause.
func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
