// Package peerrpc defines the RPCs between the nodes of a registry: the network interface that carries them (Network), the
// methods, and the encoding of requests, replies and errors. Package node implements the network with mutual TLS.
package peerrpc
