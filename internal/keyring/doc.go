// Package keyring finds the keys that a user names, checks who may read their files, and unseals them with a passphrase.
// Package keyfile has the formats of these files.
//
// Start with Keyring in keys.go.
package keyring
