// Package uploads reads a file's content from a request. It enforces size and concurrency limits, and aborts the transfer if
// access is revoked. Start reading at Limiter.BeginUpload.
package uploads
