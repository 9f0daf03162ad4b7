package jws

import (
	"errors"
	"fmt"
	"testing"
)

// errors.Is and errors.As find the kind of a wrapped error. A kind's string is its error code in the API.
func TestWrappedErrorMatchesItsKind(t *testing.T) {
	t.Parallel()
	_, err := ParseName("x")
	err = fmt.Errorf("read the head: %w", err)

	var kind Kind
	switch {
	case !errors.Is(err, Invalid):
		t.Errorf("wrapped error of ParseName: err = %v, want %v", err, Invalid)
	case errors.Is(err, BadSignature):
		t.Error("wrapped error of ParseName: errors.Is(err, BadSignature) = true, want false")
	case !errors.As(err, &kind):
		t.Error("wrapped error of ParseName: errors.As(err, &kind) = false, want true")
	case kind.Error() != "invalid":
		t.Errorf("wrapped error of ParseName: kind.Error() = %v, want invalid", kind.Error())
	}
}
