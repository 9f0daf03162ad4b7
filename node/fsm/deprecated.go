package fsm

// State returns the directory of the state in force.
//
// Deprecated: Use [Dir.Path].
func (d *Dir) State() string { return d.Path() }
