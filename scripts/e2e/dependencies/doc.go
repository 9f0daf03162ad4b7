// Package dependencies breaks what a running server depends on, and repairs it again.
//
//	go test -tags e2e ./scripts/e2e/dependencies [-run TestServersReportBrokenDependencyAndRecover/NAME]
//
// The server must name the cause within 30 s, and work again within 30 s of the repair, without a restart. All servers are
// real processes, in a network of the test's own. The suite needs root on Linux. Start reading at table_test.go.
package dependencies
