// Package testkit has what the tests of many packages need: keys (Key), waiting (Eventually), free ports
// (Address), time (Virtual, AvoidMonthEnd) and other programs (Tool). The packages below it have processes and
// larger fixtures. On Linux, a test program of the first tier that imports the kit skips fsync.
//
// Only tests and the programs in scripts/e2e and scripts/ import the kit. Of this module, this package imports registry/jws
// alone, so the tests inside any other package can use it without an import cycle.
package testkit

// must panics on an error that only a mistake in the test can cause.
func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
