// Package trash keeps deleted files and places until they are undeleted or purged. It changes only rows: a purge schedules a
// job for each blob. Start reading at Bin.
package trash
