// Package custody is a seeded run of real processes, which shows that a vault loses no file and forgets no revocation.
//
//	go test -tags e2e ./scripts/e2e/custody [-seed N] [-rounds N]
//
// A person with two devices and two companies use three vaults, while the run kills devices and gates, fails a database
// over, puts snapshots back, damages blobs and sets clocks wrong.
// The seed decides the order of the scenes, their files, and the request at which a process dies.
// Start reading at scenes_test.go; judge_test.go has the rules.
package custody
