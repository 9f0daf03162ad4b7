package httpservice

import "errors"

// No server runs on Windows. The package must still build there, because "dcann resolve" uses the node's code to render its
// output.

func descriptorLimit() (uint64, error) { return 0, errors.ErrUnsupported }
