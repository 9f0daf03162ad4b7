// Package signing previews, signs and sends a change, and keeps it in the outbox until it is answered.
package signing
