// Package signing previews, signs and submits changes to a registry, and keeps each in the outbox until the registry responds.
package signing
