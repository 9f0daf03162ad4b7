// Package grantfeed notifies companies of new receipts, and of file changes under their grants. Start reading at Feed.
package grantfeed
