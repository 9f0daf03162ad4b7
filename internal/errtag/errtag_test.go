package errtag_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wallet"
)

func TestHintsAreFoundInNestedErrors(t *testing.T) {
	noGrant := errtag.New("To see your grants: dcann grant list")
	noLink := errtag.New("To see your links: dcann link list")
	bothLive := errtag.New("To end both: dcann grant revoke %s")

	missing := noGrant.Wrap(registry.Errorf(registry.NotFound, "no grant"))
	nested := bothLive.Wrap(fmt.Errorf("both live: %w", noLink.Wrap(errors.New("no link"))), "bciq")
	err := fmt.Errorf("%w (later)", errors.Join(missing, nested))

	want := []string{"To see your grants: dcann grant list", "To see your links: dcann link list", "To end both: dcann grant revoke bciq"}
	if got := errtag.Hints(err); !slices.Equal(got, want) {
		t.Errorf("the hints are %q: expected %q", got, want)
	}

	const text = "no grant\nboth live: no link (later)"
	if err.Error() != text || !errors.Is(err, registry.NotFound) || !errors.Is(err, noLink) {
		t.Errorf("got\n%v\nexpected, with its kind and its tags,\n%s", err, text)
	}
}

func TestTagsWithSameHintAreDistinct(t *testing.T) {
	one := errtag.New("Try again.")
	other := errtag.New("Try again.")

	if errors.Is(one.Wrap(errors.New("failed")), other) {
		t.Error("an error matches a tag that it does not have")
	}
}

// Callers may use a type assertion on a wallet's error, so adding a tag must not change the error's type.
func TestTaggingPreservesTypeOfWalletError(t *testing.T) {
	proved := wallet.Proved{Bundle: &proof.Bundle{Record: new(proof.History)}}

	// A reported erasure makes KeepKnown return a tagged error.
	proved.News.Erasure = true
	err := (&wallet.Wallet{Say: t.Logf}).KeepKnown(proved)
	if _, ok := err.(*registry.Error); !ok || !errors.Is(err, errtag.ErasedElsewhere) || !errors.Is(err, registry.Gone) {
		t.Fatalf("the error is %#v: expected a *registry.Error of the kind Gone, with the tag ErasedElsewhere", err)
	}
	if hints := errtag.Hints(err); !slices.Equal(hints, []string{errtag.ErasedElsewhere.Error()}) {
		t.Errorf("the hints are %q: expected that of the tag", hints)
	}
}
