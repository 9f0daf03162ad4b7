// Package tasks runs the background tasks that a commit triggers, with one goroutine for each key. It keeps nothing in the
// store. Start reading at Queue.
package tasks
