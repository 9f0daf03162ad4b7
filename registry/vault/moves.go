package vault

import (
	"context"
	"encoding/json/v2"
	"errors"
	"net/http"
	"net/url"
	"slices"

	"github.com/dcann/dcann/registry/grant"
)

// Move performs one step of a move on the folder with this ID (apps/FORMAT.md, "Moving a strand"). It is idempotent.
func (s *Session) Move(ctx context.Context, strandID string, step PlaceRequest) (Place, error) {
	return s.putPlace(ctx, strandID, step)
}

// DeleteMoved is like DeletePlace, but is used on the old folder at the end of a move. A gate with FeatureByName deletes only the
// named files, and leaves any others in its storage. Other gates delete the whole folder. DeleteMoved is idempotent.
func (s *Session) DeleteMoved(ctx context.Context, strandID, strandPath string, copiedFiles []string, copied Copied) error {
	if !s.Gate.Has(FeatureByName) {
		copiedFiles = nil
	}

	for batch := range slices.Chunk(copiedFiles, MaxCopied) {
		body, err := json.Marshal(CopiedFiles{Path: strandPath, Names: batch})
		if err != nil {
			return grant.Errorf(Invalid, "%v", err)
		}
		err = afterTest(ctx, func() error {
			return s.call(ctx, http.MethodPost, PathPlaces+url.PathEscape(strandID), "application/json", body, new(CopiedFiles))
		})
		// Ignore WrongMethod, which a 0.21.0 gate may return during an upgrade. The DELETE below then either deletes the whole
		// folder or fails. If it fails, the wallet compares the folder again.
		if err != nil && !errors.Is(err, WrongMethod) {
			return err
		}
	}
	return s.deletePlace(ctx, strandID, strandPath, "&copied="+url.QueryEscape(string(copied)))
}

// Places returns the holder's folders. Unlike Holder, it does not page through the grants.
func (s *Session) Places(ctx context.Context) ([]Place, error) {
	var page Holder
	err := s.call(ctx, http.MethodGet, PathHolder, "", nil, &page)
	return page.Places, err
}

// GetDeleted opens the deleted file with this ID, even if its folder was deleted too. The caller must close the response body.
// Damage to the file is detected as in Get.
func (s *Session) GetDeleted(ctx context.Context, deletedFileID string) (*http.Response, error) {
	return s.download(ctx, PathDeleted+"/"+url.PathEscape(deletedFileID), "version "+deletedFileID)
}
