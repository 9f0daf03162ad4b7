// Package tokens issues a gate's access tokens, and authenticates the requests that carry them. Start reading at Service.
//
// A file uses only what is declared on its own line and on later lines:
//
//	tokens.go client.go  Service: issues tokens, and authenticates clients
//	lost_grant.go        reports the end of a grant that a restore has lost
//	secrets.go           Secrets: renews and ends the keys of tokens
//	bearer.go            the token format
package tokens
