// Package damage checks blobs against the sizes and digests in their rows, and keeps the list of damaged files. Start
// reading at Tracker.
package damage
