package s3

import (
	"testing"
	"time"
)

// The test presigns a URL to see the host without sending a request.
func TestExplicitEndpointIsNotRewrittenToDualStack(t *testing.T) {
	t.Setenv("AWS_ACCESS_KEY_ID", "key")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "secret")

	for _, host := range []string{"s3.eu-west-3.amazonaws.com", "s3.dualstack.eu-west-3.amazonaws.com"} {
		c, err := NewClient(Options{Endpoint: "https://" + host, Region: "eu-west-3"})
		if err != nil {
			t.Fatal(err)
		}

		target, err := c.PresignedGetObject(t.Context(), "backups", "file", time.Minute, nil)
		if err != nil || target.Host != "backups."+host {
			t.Errorf("a request goes to %v, %v: expected the host backups.%s", target, err, host)
		}
	}
}
