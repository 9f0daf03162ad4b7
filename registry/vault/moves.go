package vault

import (
	"context"
	"net/http"
	"net/url"
)

// Move takes a step of a move at the place with this id (apps/FORMAT.md, "Moving a strand"). It can be repeated. It
// needs FeatureMoves.
func (s *Session) Move(ctx context.Context, id string, step PlaceRequest) (Place, error) {
	return s.putPlace(ctx, id, step)
}

// Places is Holder without the grants.
func (s *Session) Places(ctx context.Context) ([]Place, error) {
	var page Holder
	err := s.call(ctx, http.MethodGet, PathHolder, "", nil, &page)
	return page.Places, err
}

// GetDeleted opens the deleted file with this id, also if its place is deleted. It needs FeatureMoves. The caller
// closes the body of the answer, which is checked as by Get.
func (s *Session) GetDeleted(ctx context.Context, id string) (*http.Response, error) {
	return s.download(ctx, PathDeleted+"/"+url.PathEscape(id), "version "+id)
}
