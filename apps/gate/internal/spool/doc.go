// Package spool buffers lines of text, and spills them to a temporary file when they do not fit into memory. Journal replays and
// restores use it. Start reading at Spool.
package spool
