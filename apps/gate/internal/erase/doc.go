// Package erase permanently removes a customer. Start reading at Eraser; what stays is in apps/gate/DESIGN.md, "What an
// erase leaves".
//
// A file uses only what is declared on its own line and on later lines:
//
//	eraser.go              Eraser: the steps of an erase
//	cleanup.go orphans.go  Cleanup: searches for the remains of erased customers
//	erasure.go             removes a customer's rows
package erase
