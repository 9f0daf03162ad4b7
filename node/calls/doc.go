// Package calls defines the RPCs between the nodes of a registry: the network interface that carries them (Network), the
// methods, and the encoding of requests, replies and errors. Package node implements the network with mutual TLS.
//
// This package is an implementation detail of dcann, and is not meant for import. See "Packages to import" in
// ARCHITECTURE.md.
package calls
