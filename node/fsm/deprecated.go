package fsm

// State returns the directory of the active state.
//
// Deprecated: Use [Dir.Path].
func (d *Dir) State() string { return d.Path() }
