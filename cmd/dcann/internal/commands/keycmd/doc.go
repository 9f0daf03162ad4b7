// Package keycmd has dcann key.
package keycmd
