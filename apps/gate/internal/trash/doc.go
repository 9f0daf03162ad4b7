// Package trash keeps deleted files and folders until they are undeleted or purged. It changes only rows: a purge schedules a
// deletion job for each blob. Start reading at Bin.
package trash
