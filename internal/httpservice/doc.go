// Package httpservice is what every server needs around its handler: a locked data directory, a listener that
// limits connections, a certificate that follows its files, the operator's socket, and a stop in good order.
//
// A node uses them one by one. All other servers use them together, as a [Service].
// Start reading at service.go.
package httpservice
