// Package keycmd implements "dcann key".
package keycmd
