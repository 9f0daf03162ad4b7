// Package keyring finds the key files that a user names, checks their permissions, and decrypts them with a passphrase. Package
// keyfile implements the file formats.
//
// Start with Keyring in keys.go.
package keyring
