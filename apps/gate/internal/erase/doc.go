// Package erase permanently removes a customer. Start reading at Eraser. apps/gate/DESIGN.md, "What an erase leaves", lists the
// data that is kept.
package erase
