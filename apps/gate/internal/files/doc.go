// Package files reads, writes and deletes customers' files, in the gate's own blobs or at an upstream. The caller has
// authorised the request. Start reading at Backend.
package files
