// Package customers is the connector's store: each application's customers, their permissions, and the events about
// them. It holds no data of a customer. A grant that shows identity links is stored without them.
//
// Every change commits in one transaction with its events, with the cursor that has led to it, and with the [Job]
// that must follow it. Several connectors may share the rows.
//
// A login calls [Store.Admit], and the API reads through [Store.Access]. Package news drives [Sources] and [Jobs], and
// package webhooks empties the [Outbox]. Start reading at customer.go; rows.go has the stored format.
package customers
