package compat

import "strings"

// facts is a set of things that a program may rely on, each as "SUBJECT: what it is".
type facts map[string]bool

func (f facts) add(subject, what string) { f[subject+": "+what] = true }

// missingFrom describes each fact of f that current lacks.
func (f facts) missingFrom(current facts) (broken []string) {
	for fact := range f {
		if !current[fact] {
			broken = append(broken, current.describeMissing(fact))
		}
	}
	return broken
}

// describeMissing describes a fact that f lacks. For a constant it gives both values.
func (f facts) describeMissing(fact string) string {
	if name, was, ok := strings.Cut(fact, ": value "); ok {
		for other := range f {
			if is, ok := strings.CutPrefix(other, name+": value "); ok {
				return name + ": value changed from " + was + " to " + is
			}
		}
	}
	return fact + " is gone"
}
