// Package custody runs seeded fault scenarios against real processes, to show that a vault loses no file and forgets no
// revocation.
//
//	go test -tags e2e ./scripts/e2e/custody [-seed N] [-rounds N]
//
// Two companies and a holder use three vaults. The holder has two devices. Meanwhile the run kills devices and gates, fails over
// a database, restores old snapshots, corrupts blobs and skews clocks. The seed determines the order of the scenarios, their
// files, and the request at which a process is killed.
//
// Start reading at scenes_test.go; judge_test.go has the rules that the results must satisfy.
package custody
