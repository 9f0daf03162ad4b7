// Package httpservice provides what every server needs around its HTTP handler: a locked data directory, a listener that limits
// connections, certificate reloading, the admin socket, and graceful shutdown.
//
// A node uses these parts separately. All other servers use them together, as a [Service]. Start reading at service.go.
package httpservice
