package errtag_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wallet"
)

// Hints must reach wrapped and joined errors, and appear only once if WithHints is called twice.
func TestWithHintsInsertsEachHintAfterItsError(t *testing.T) {
	noGrant := errtag.New(": see dcann grant list")
	noLink := errtag.New(": see dcann link list")
	bothLive := errtag.New(". To end both: dcann grant revoke %s")

	missing := noGrant.Of(registry.Errorf(registry.NotFound, "no grant"))
	nested := bothLive.Of(fmt.Errorf("both live: %w", noLink.Of(errors.New("no link"))), "bciq")
	hinted := errtag.WithHints(errors.Join(missing, nested, missing))
	err := errtag.WithHints(fmt.Errorf("%w (later)", hinted))

	const want = "no grant: see dcann grant list\n" +
		"both live: no link: see dcann link list. To end both: dcann grant revoke bciq\n" +
		"no grant: see dcann grant list (later)"
	if err.Error() != want || !errors.Is(err, registry.NotFound) || !errors.Is(err, noLink) {
		t.Errorf("got\n%v\nexpected, with its kind and its tags,\n%s", err, want)
	}
}

func TestTagsWithTheSameHintDiffer(t *testing.T) {
	one := errtag.New(": try again")
	other := errtag.New(": try again")

	if errors.Is(one.Of(errors.New("failed")), other) {
		t.Error("an error matches a tag that it does not have")
	}
}

// A program may assert the type of a wallet's error.
func TestWalletErrorKeepsItsType(t *testing.T) {
	proved := wallet.Proved{Bundle: &proof.Bundle{Record: new(proof.History)}}

	// News of an erasure makes KeepKnown return an error that has a tag.
	proved.News.Erasure = true
	err := (&wallet.Wallet{Say: t.Logf}).KeepKnown(proved)
	if _, ok := err.(*registry.Error); !ok || !errors.Is(err, errtag.ErasedElsewhere) || !errors.Is(err, registry.Gone) {
		t.Fatalf("the error is %#v: expected a *registry.Error of the kind Gone, with the tag ErasedElsewhere", err)
	}
	if text := errtag.WithHints(err).Error(); !strings.HasSuffix(text, errtag.ErasedElsewhere.Error()) {
		t.Errorf("no hint in %q", text)
	}
}
