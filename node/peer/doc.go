// Package peer connects the nodes of one registry. Each node has one port with mutual TLS 1.3, which carries both Raft's streams
// and the calls between nodes. The package authenticates the node at the other end of a connection, and hands the connection to
// Raft or to an HTTP server. It knows nothing about the registry.
//
// A node is identified by its name, never by its address. The name is the first DNS name in the node's certificate. The
// registry's own CA has signed that certificate. The dialler verifies that it has reached the intended node. The acceptor calls
// Config.Admit to decide whether the dialling node may connect.
//
// The protocol of a connection:
//
//	both      TLS 1.3, both with a certificate; no session is resumed, so every connection is checked in full
//	dialler   one byte: 'R' for Raft, 'C' for calls
//	acceptor  '+' to accept; to reject, '-', one length byte and the reason. Only a node of this registry can read the reason
//	both      from here on Raft or HTTP/1.1
//
// The acceptor's reply turns a rejection into a dial error, with the node's name and the reason. Without that reply, the first
// message would fail with no explanation. Each connection goes through these steps in its own goroutine, under one deadline.
//
// The number of unauthenticated connections is limited, and older ones are closed to make room for newer ones (pending.go).
// A member's new connection can thus displace an outsider's idle one, so idle connections cannot lock the member out.
//
// Mesh.ReloadCertificates reads changed certificate files, and later connections use the new files. It also closes every
// connection whose peer presented a certificate that is no longer valid (reverify.go). An open connection is not closed when
// Admit stops accepting the connection's peer.
//
// Start reading at Mesh (mesh.go); accept.go and dial.go are the two ends of a connection. CertificateAuthority (issue.go) issues
// the certificates.
package peer
