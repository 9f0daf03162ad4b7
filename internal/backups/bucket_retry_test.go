package backups

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"sync/atomic"
	"testing"

	"github.com/dcann/dcann/internal/s3"
	"github.com/dcann/dcann/internal/testkit"
)

func TestRequestIsRetriedIfFetchingCredentialsFails(t *testing.T) {
	var asked atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path != "/keys":
			fmt.Fprint(w, "<ListBucketResult></ListBucketResult>")
		case asked.Add(1) == 1:
			w.WriteHeader(http.StatusInternalServerError)
		default:
			fmt.Fprint(w, `{"AccessKeyId":"key","SecretAccessKey":"secret","Expiration":"2200-01-01T00:00:00Z"}`)
		}
	}))
	defer server.Close()

	for _, name := range []string{"AWS_ACCESS_KEY_ID", "AWS_ACCESS_KEY", "AWS_SECRET_ACCESS_KEY", "AWS_SECRET_KEY",
		"AWS_WEB_IDENTITY_TOKEN_FILE", "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"} {
		t.Setenv(name, "")
	}
	t.Setenv("AWS_SHARED_CREDENTIALS_FILE", filepath.Join(t.TempDir(), "absent"))
	t.Setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", server.URL+"/keys")

	env := quiet.WithDefaultRetryPeriod(testkit.WaitTimeout)
	env.Bucket = s3.Options{Endpoint: server.URL, Region: "us-east-1", InstanceCredentials: true, SingleTry: true}
	b, err := openBucket(env, "s3://backups")
	check(t, err)
	defer b.close()

	_, err = b.list(t.Context(), "", "")
	if err != nil || asked.Load() != 2 {
		t.Errorf("got %v after %d requests to the agent, want a listing after 2", err, asked.Load())
	}
}
