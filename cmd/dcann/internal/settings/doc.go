// Package settings is the runtime of every server but the node: gate, resolver, wallet host, witness, auditor, zone
// keeper, attestor, coalition and connector. The runtime owns the settings, the log, signals, listeners and TLS, /livez,
// /readyz, the common metrics, the ready file and the systemd unit. A [Role] adds what is its own.
//
// The server of an organisation also gets a sign key, the registries that it believes, an operator's socket, and the
// file that confirms its domain (organisation.go). Wrap its role in [Proved] if it can do nothing before its record
// lists that key. Package attestorcmd is a small example.
//
// Start reading at kind.go, then run.go.
package settings
