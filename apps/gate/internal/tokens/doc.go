// Package tokens issues a gate's access tokens, and authenticates the requests that carry them. Start reading at Service.
package tokens
