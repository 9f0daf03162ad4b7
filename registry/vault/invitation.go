package vault

import (
	"context"
	"encoding/json/v2"
	"errors"
	"net/http"
	"strings"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// An invitation can include folders that already hold the customer's files. The code of such an invitation has the form
// SECRET@PROVIDER, so that a wallet sends the code only to that provider's vault. The wallet redeems the code at PathInvitation
// (apps/FORMAT.md, "An invitation with folders").

// Redemption is the body of a POST to PathInvitation.
type Redemption struct {
	Invitation string `json:"invitation"`
	// Taken lists the IDs that the passport already uses. New folders must not get these IDs.
	Taken []string `json:"taken,omitempty"`
}

// Redeemed is the response to a Redemption.
type Redeemed struct {
	Places []InvitedPlace `json:"places"`
}

// InvitedPlace is a folder that the holder received through an invitation, with the data classes that the provider declares for
// it.
type InvitedPlace struct {
	ID    string   `json:"id"`
	Path  string   `json:"path"`
	Class []string `json:"class"`
}

// HasFolders reports whether invitationCode belongs to an invitation with folders.
func HasFolders(invitationCode string) bool { return strings.Contains(invitationCode, "@") }

// ErrHasFolders is returned if an invitation with folders is passed to Session.Place, which cannot hand over existing folders.
// Use Session.Redeem.
var ErrHasFolders = grant.Errorf(Invalid, "this invitation carries your existing folders, and was not used")

// Redeem assigns an invitation's folders to the holder. It is idempotent for the same holder.
func (s *Session) Redeem(ctx context.Context, r Redemption) ([]InvitedPlace, error) {
	body, err := json.Marshal(r)
	if err != nil {
		return nil, grant.Errorf(Invalid, "%v", err)
	}

	var redeemed Redeemed
	err = s.call(ctx, http.MethodPost, PathInvitation, "application/json", body, &redeemed)
	if errors.Is(err, NotFound) {
		return nil, grant.Errorf(NotFound, "the gate at %s is too old for an invitation with folders, which was not used: "+
			"ask its provider to upgrade all gates", s.Gate.Issuer)
	}
	if err != nil {
		return nil, err
	}

	if len(redeemed.Places) == 0 {
		return nil, grant.Errorf(WrongGate, "the gate at %s named no folder for the invitation", s.Gate.Issuer)
	}
	for _, p := range redeemed.Places {
		if !registry.ValidLabel(p.ID) || !registry.ValidPath(p.Path) {
			return nil, grant.Errorf(WrongGate, "the gate at %s gave an id or a path that no strand can have", s.Gate.Issuer)
		}
	}
	return redeemed.Places, nil
}
