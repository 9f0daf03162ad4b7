package s3

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/http"

	"github.com/minio/minio-go/v7"
)

// SettingError says that the address of a bucket or its server is malformed or wrong, so a retry cannot help.
type SettingError string

func (e SettingError) Error() string { return string(e) }

// IsUnavailable reports whether the server, or the agent of a cloud role, has not answered or cannot serve now.
func IsUnavailable(err error) bool {
	if failure, ok := errors.AsType[roleError](err); ok {
		return failure.temporary
	}

	_, unanswered := errors.AsType[net.Error](err)
	status := minio.ToErrorResponse(err).StatusCode
	return unanswered || status >= 500 || status == http.StatusTooManyRequests
}

// OtherRegion returns the bucket's region if err says that the request was for another one. Otherwise it returns "".
func (c *Client) OtherRegion(err error) string {
	refusal := minio.ToErrorResponse(err)
	misdirected := refusal.StatusCode == http.StatusMovedPermanently || refusal.StatusCode == http.StatusBadRequest
	if !misdirected || refusal.Region == c.Region {
		return ""
	}
	return refusal.Region
}

// Explain names the cause of a refusal, if that is the clock, the keys, the region or the endpoint. The answer to a HEAD has no
// body, so detailed may be the refusal of a second request.
func (c *Client) Explain(err, detailed error) error {
	switch minio.ToErrorResponse(detailed).Code {
	case "RequestTimeTooSkewed":
		return fmt.Errorf("this machine's clock differs from that of the bucket's server: %w", detailed)
	case "InvalidAccessKeyId", "SignatureDoesNotMatch", "ExpiredToken", "InvalidToken":
		return fmt.Errorf("%s's keys are wrong or have expired: %w", c.options.Owner, detailed)
	}

	setting := c.options.Setting
	if region := cmp.Or(c.OtherRegion(err), c.OtherRegion(detailed)); region != "" {
		return SettingError(fmt.Sprintf("the bucket is in the region %.40q: set %s-region to that", region, setting))
	}
	if minio.ToErrorResponse(err).StatusCode == http.StatusMovedPermanently {
		return SettingError("the bucket is at another endpoint: set " + setting + "-endpoint to that of its region")
	}
	if c.usesRole { // a role's failure is the request's own error
		return detailed
	}
	return cmp.Or(c.checkCredentials(), detailed)
}
