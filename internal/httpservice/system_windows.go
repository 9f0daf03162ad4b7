package httpservice

import "errors"

// No server runs on Windows. The package builds there because dcann resolve renders answers with the node's code.

func descriptorLimit() (uint64, error) { return 0, errors.ErrUnsupported }
