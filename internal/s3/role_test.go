package s3

import (
	"net/url"
	"syscall"
	"testing"
)

// A machine outside a cloud must not wait for a metadata service.
func TestCredentialsAgentIsRetriedOnlyIfConfigured(t *testing.T) {
	refused := &url.Error{Op: "Get", Err: syscall.ECONNREFUSED}
	variables := []string{"AWS_CONTAINER_CREDENTIALS_FULL_URI", "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "AWS_WEB_IDENTITY_TOKEN_FILE"}
	for _, name := range variables {
		t.Setenv(name, "")
	}
	if isAgentOutage(refused) {
		t.Error("without any variable: got an outage, want a permanent failure")
	}

	for _, name := range variables {
		t.Setenv(name, "set")
		if !isAgentOutage(refused) {
			t.Errorf("with %s: got a permanent failure, want an outage", name)
		}
		t.Setenv(name, "")
	}
}
