// Package servecmd is dcann serve, which runs a node with a life cycle of its own (serve.go). It also has the roles of
// dcann resolver and dcann wallet serve in the frame of package server.
package servecmd
