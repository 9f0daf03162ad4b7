// Package erase permanently removes a customer. Start reading at Eraser; what stays is in apps/gate/DESIGN.md, "What an
// erase leaves".
package erase
