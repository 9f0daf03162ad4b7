// Package follow uses the leaves of a registry's log to determine whether a cached response is still current. It does no I/O.
//
// A subject is a record or a strand. Each change to a subject is a leaf, which identifies the subject by a hash. A response is
// still current if none of its subjects has had a leaf since the response was proved. [VerifyRange] checks that no leaf in a
// range is missing or altered. A [LastChangeTable] stores the position of each subject's last leaf, and [ChangeStatusSince]
// applies the rule.
package follow
