package s3

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/http"

	"github.com/minio/minio-go/v7"
)

// SettingError reports a malformed or wrong bucket URL, endpoint or region. Retrying cannot help.
type SettingError string

func (e SettingError) Error() string { return string(e) }

// IsUnavailable reports whether err is a temporary failure: the S3 server or the cloud role's credentials agent did not respond,
// or responded with 5xx or 429.
func IsUnavailable(err error) bool {
	if failure, ok := errors.AsType[roleError](err); ok {
		return failure.temporary
	}

	_, unanswered := errors.AsType[net.Error](err)
	status := minio.ToErrorResponse(err).StatusCode
	return unanswered || status >= 500 || status == http.StatusTooManyRequests
}

// RegionFromError returns the bucket's actual region if err says that the request went to the wrong region, and "" otherwise.
func (c *Client) RegionFromError(err error) string {
	refusal := minio.ToErrorResponse(err)
	misdirected := refusal.StatusCode == http.StatusMovedPermanently || refusal.StatusCode == http.StatusBadRequest
	if !misdirected || refusal.Region == c.Region {
		return ""
	}
	return refusal.Region
}

// DiagnoseRejectedRequest adds a diagnosis to a rejected request's error, if the cause is clock skew, the credentials, the region
// or the endpoint. If err comes from a HEAD request, whose response has no error body, the caller may send a second request and
// pass its error as detailedErr. Otherwise, pass err as both arguments.
func (c *Client) DiagnoseRejectedRequest(err, detailedErr error) error {
	switch minio.ToErrorResponse(detailedErr).Code {
	case "RequestTimeTooSkewed":
		return fmt.Errorf("this machine's clock differs from that of the bucket's server: %w", detailedErr)
	case "InvalidAccessKeyId", "SignatureDoesNotMatch", "ExpiredToken", "InvalidToken":
		return fmt.Errorf("%s's keys are wrong or have expired: %w", c.options.Owner, detailedErr)
	}

	setting := c.options.Setting
	if region := cmp.Or(c.RegionFromError(err), c.RegionFromError(detailedErr)); region != "" {
		return SettingError(fmt.Sprintf("the bucket is in the region %.40q: set %s-region to that", region, setting))
	}
	if minio.ToErrorResponse(err).StatusCode == http.StatusMovedPermanently {
		return SettingError("the bucket is at another endpoint: set " + setting + "-endpoint to that of its region")
	}
	if c.usesRole { // if the role has failed, the detailed error already says so
		return detailedErr
	}
	return cmp.Or(c.checkCredentials(), detailedErr)
}
