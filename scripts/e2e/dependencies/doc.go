// Package dependencies breaks each dependency of a running server, and then repairs it.
//
//	go test -tags e2e ./scripts/e2e/dependencies [-run TestServersReportBrokenDependencyAndRecover/NAME]
//
// The server must report the cause within 30 s, and work again within 30 s of the repair, without a restart. All servers are real
// processes, in a private network namespace. The suite needs root on Linux. Start reading at table_test.go.
package dependencies
