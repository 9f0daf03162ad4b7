// Package strands provides the flags that describe or select a strand.
package strands
