// Package uploads reads the content of a file from a request, within the limits, and for as long as the access is allowed.
// Start reading at Limiter.Begin.
package uploads
