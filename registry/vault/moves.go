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

// Move takes a step of a move at the place with this id (apps/FORMAT.md, "Moving a strand"). It can be repeated.
func (s *Session) Move(ctx context.Context, id string, step PlaceRequest) (Place, error) {
	return s.putPlace(ctx, id, step)
}

// DeleteMoved is DeletePlace for the end of a move. A gate with FeatureByName deletes only the named files, and keeps any other
// in its storage. Any other gate deletes the whole place. It can be repeated.
func (s *Session) DeleteMoved(ctx context.Context, id, path string, names []string, copied Copied) error {
	if !s.Gate.Has(FeatureByName) {
		names = nil
	}

	for batch := range slices.Chunk(names, MaxCopied) {
		body, err := json.Marshal(CopiedFiles{Path: path, Names: batch})
		if err != nil {
			return grant.Errorf(Invalid, "%v", err)
		}
		err = afterTest(ctx, func() error {
			return s.call(ctx, http.MethodPost, PathPlaces+url.PathEscape(id), "application/json", body, new(CopiedFiles))
		})
		// During an upgrade, a gate of 0.21.0 may answer. The DELETE then has the place compared again, or deletes it whole.
		if err != nil && !errors.Is(err, WrongMethod) {
			return err
		}
	}
	return s.deletePlace(ctx, id, path, "&copied="+url.QueryEscape(string(copied)))
}

// Places is Holder without the grants.
func (s *Session) Places(ctx context.Context) ([]Place, error) {
	var page Holder
	err := s.call(ctx, http.MethodGet, PathHolder, "", nil, &page)
	return page.Places, err
}

// GetDeleted opens the deleted file with this id, also if its place is deleted. The caller
// closes the body of the answer, which is checked as by Get.
func (s *Session) GetDeleted(ctx context.Context, id string) (*http.Response, error) {
	return s.download(ctx, PathDeleted+"/"+url.PathEscape(id), "version "+id)
}
