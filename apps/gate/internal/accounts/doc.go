// Package accounts keeps what a provider needs to admit, limit and bill its customers. Start reading at CustomerRow.
//
// A file uses only what is declared on its own line and on later lines:
//
//	customer.go     changes and blocks a customer
//	departures.go   Departures: tracks when customers have left
//	invitations.go  Invitations: admits new customers
//	meter.go        Meter: counts each customer's traffic
//	quota.go        a customer's profile and quota
package accounts
