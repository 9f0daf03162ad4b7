// Package accounts stores the data that a provider needs to admit, limit and bill its customers. Start reading at CustomerRow.
package accounts
