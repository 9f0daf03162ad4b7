// Package customers is the connector's store. It holds each application's customers, their permissions, and the events about
// them. A [Permission] is a grant tracked across its successors. The store holds no data from customers' vaults, and keeps grants
// without their identity links.
//
// Each change is committed in one transaction, together with its events, any follow-up [Job], and the cursor of the feed that
// reported it. Several connectors may share the rows.
//
// A login calls [Store.AddCustomer], and the API reads through [Store.VaultAccess]. The "updates" package drives [FeedCursorStore] and
// [JobQueue], and the "webhooks" package drains the [WebhookOutbox]. Start reading at customer.go. The stored format is in rows.go.
package customers
