//go:build !unix

package durable

const noFollow = 0
