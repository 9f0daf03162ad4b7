// Package strands has the flags that describe or name a strand.
package strands
