// Package storewalk runs background tasks, called passes, that scan a whole store. A pass is rate-limited, resumes from its saved
// position after a restart, and runs on only one of a store's gates at a time. Other packages supply the work. Start reading at
// Pass.
package storewalk
