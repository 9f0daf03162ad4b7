// Package disk reads the free space of a file system, for the stores that use local files.
package disk
