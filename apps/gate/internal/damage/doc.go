// Package damage checks blobs against the sizes and digests in their rows, and keeps the list of damaged files. Start
// reading at Tracker.
//
// A file uses only what is declared on its own line and on later lines:
//
//	scrub.go scrub_schedule.go  Scrub: checks all files
//	damage.go                   Tracker: checks one blob, and marks its file
package damage
