// Package accreditation implements the operator's review of applications for accreditation: the queue, the name and domain
// checks, and the decision file that is signed with an offline key. It only reads records from the registry and submits statuses
// to it. Start at queue.go.
package accreditation
