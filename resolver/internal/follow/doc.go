// Package follow tells from the leaves of a registry's log whether an answer is still current. It does no I/O.
//
// Each change of a record or a strand is a leaf, which names its subject by a hash. An answer that was proved at log size S is
// current at a later size if none of its subjects has a leaf in between. [Verify] checks that no leaf of a range is missing or
// altered. A [Table] remembers the last position of each subject, and [Decide] is the rule.
package follow
