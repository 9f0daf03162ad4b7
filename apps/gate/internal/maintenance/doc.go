// Package maintenance runs the jobs that transactions have scheduled, and lists the passes that clean up the store. Start
// reading at Sweeper; the rules are in apps/gate/DESIGN.md, "Routine work".
package maintenance
