// Package follow uses the leaves of a registry's log to determine whether a cached response is still current. It does no I/O.
//
// Each change to a record or a strand is a leaf, which identifies its subject (that record or strand) by a hash. A response that
// was proved at log size S is current at a later size if none of its subjects has a leaf in between. [Verify] checks that no leaf
// in a range is missing or altered. A [LastChangeTable] stores the position of each subject's last leaf, and [ChangeStatusSince]
// applies the rule.
package follow
