// Package maintenance runs the background jobs that transactions have scheduled, and defines the clean-up passes that scan the
// whole store. Start reading at Sweeper; the rules are in apps/gate/DESIGN.md, "Routine work".
package maintenance
