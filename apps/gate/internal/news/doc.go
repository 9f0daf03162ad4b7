// Package news tells companies of new receipts, and of file changes under their grants. Start reading at Feed.
//
// A file uses only what is declared on its own line and on later lines:
//
//	news.go     Feed: counts file changes, and lists them with receipts
//	notices.go  Notifier: posts notices to companies
package news
