// Package companycmd implements a company's commands: request, fetch, token, vocabulary and offer.
package companycmd
