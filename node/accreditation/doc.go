// Package accreditation implements the operator's review of applications for accreditation: the queue, the name and domain
// checks, and the decision file that is signed with an offline key. The package's only uses of the registry are reading records
// and submitting statuses. Start at queue.go.
package accreditation
