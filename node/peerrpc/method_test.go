package peerrpc

import (
	"errors"
	"slices"
	"testing"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/errtext"
	"github.com/dcann/dcann/registry"
)

// The helper sent returns err after encoding and decoding it, as an RPC does.
func sent(t *testing.T, err error) error {
	t.Helper()
	reply, err := EncodeReply(EmptyMessage{}, err)
	if err != nil {
		t.Fatal(err)
	}
	return DecodeReply(reply, nil)
}

func TestRPCPreservesErrorFields(t *testing.T) {
	got := sent(t, WrapAsPlannedStop(errtext.AddPrivateDetails(cause.PermissionDenied.Attach(Unavailablef("any words")), "at 10.0.0.2")))
	if got.Error() != "any words" || !slices.Equal(errtext.PrivateDetails(got), []string{"at 10.0.0.2"}) {
		t.Errorf("got %q with the details %q, want the address only in the details", got, errtext.PrivateDetails(got))
	}
	if cause.Of(got) != cause.PermissionDenied || !IsPlannedStop(got) || !errors.Is(got, registry.Unavailable) {
		t.Errorf("got the cause %q, planned %t and kind %s, want those that were sent", cause.Of(got), IsPlannedStop(got), registry.KindOf(got))
	}
	if cause.IsLocalOSError(got) {
		t.Error("another node's missing permission counts as this machine's")
	}
}

func TestErrorCauseIsNotInferredFromMessageText(t *testing.T) {
	got := sent(t, registry.Errorf(registry.Forbidden, "Just in time Ltd, outcome unknown: permission denied"))
	if cause.Of(got) != "" || IsPlannedStop(got) || cause.IsLocalOSError(got) {
		t.Errorf("got the cause %q, want none", cause.Of(got))
	}
}
