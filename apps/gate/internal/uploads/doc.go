// Package uploads reads the content of a file from a request, within the limits, and for as long as the access is allowed.
// Start reading at Limiter.Begin.
//
// A file uses only what is declared on its own line and on later lines:
//
//	upload.go   Limiter and Upload: sizes, digests and concurrent uploads
//	monitor.go  Monitor: repeats the access check during an upload or a download
package uploads
