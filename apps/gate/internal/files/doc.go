// Package files reads, writes and deletes customers' files, in the gate's own blobs or at an upstream. The caller has
// authorised the request. Start reading at Backend.
//
// A file uses only what is declared on its own line and on later lines:
//
//	deleter.go         Deleter: the only way for a routine job to delete a file
//	files.go           Set: finds files, and appends under a grant
//	backend.go backend_blob.go backend_upstream.go unicode_names.go shapes.go  Backend: where the files are
//	revisions.go       numbers the versions that the gate writes to an upstream
//	orphans.go         Orphans: blobs and folders that no row refers to
//	upstream_check.go  UpstreamFolders: detects a wrong upstream
//	origin.go          Origin: traces a blob to its customer
package files
