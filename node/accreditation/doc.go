// Package accreditation is an operator's work on applications: the queue, the checks of names and domains,
// and the file in which decisions go to an offline key. It only reads records and sends statuses. Start at queue.go.
package accreditation
