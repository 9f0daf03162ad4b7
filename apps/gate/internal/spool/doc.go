// Package spool collects more lines of text than fit into memory, for a replay or a restore. Start reading at Spool.
package spool
