// Package storewalk runs routine work that walks a whole store. A pass is paced, keeps its position across a restart, and runs
// at one gate of a store at a time. Other packages supply the work. Start reading at Pass.
package storewalk
