// Package companycmd has a company's commands: request, fetch, token, vocabulary, and publishing offers.
package companycmd
