// Package servecmd is dcann serve, which runs a node with a life cycle of its own (serve.go). It also has the role of
// dcann resolver in the runtime of package server.
package servecmd
