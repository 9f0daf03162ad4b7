package s3

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/memnet"
)

// TestMain keeps all connections in memory, so no test can reach a real metadata service.
func TestMain(m *testing.M) {
	outbound.Dial = func(_ *net.Dialer, ctx context.Context, network, address string) (net.Conn, error) {
		return memnet.Dial(ctx, network, address)
	}
	m.Run()
}

// The constant silent is a value for cloud.status. It makes the agent hang without responding.
const silent = -1

// The type cloud simulates a container's credentials agent and a bucket. The agent issues key-1, key-2 and so on, each valid for
// an hour.
type cloud struct {
	options Options

	status   atomic.Int32 // HTTP status that the agent returns
	requests atomic.Int32 // number of requests to the agent
	issued   atomic.Int32
	signedBy atomic.Value // the Authorization header of the last request to the bucket
}

func newCloud(t *testing.T, status int32) *cloud {
	c := new(cloud)
	c.status.Store(status)
	c.signedBy.Store("")

	agent := memnet.Serve(t, http.HandlerFunc(c.serveKeys))
	bucket := memnet.Serve(t, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		c.signedBy.Store(r.Header.Get("Authorization"))
	}))
	c.options = Options{Endpoint: bucket.URL, Region: "us-east-1", InstanceCredentials: true, SingleTry: true}

	for _, name := range []string{"AWS_ACCESS_KEY_ID", "AWS_ACCESS_KEY", "AWS_SECRET_ACCESS_KEY", "AWS_SECRET_KEY",
		"AWS_WEB_IDENTITY_TOKEN_FILE", "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"} {
		t.Setenv(name, "")
	}
	t.Setenv("AWS_SHARED_CREDENTIALS_FILE", filepath.Join(t.TempDir(), "absent"))
	t.Setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", agent.URL+"/secret-path")
	return c
}

func (c *cloud) serveKeys(w http.ResponseWriter, r *http.Request) {
	c.requests.Add(1)
	switch status := c.status.Load(); status {
	case silent:
		<-r.Context().Done()
	case http.StatusOK:
		fmt.Fprintf(w, `{"AccessKeyId":"key-%d","SecretAccessKey":"secret","Expiration":%q}`,
			c.issued.Add(1), time.Now().Add(time.Hour).Format(time.RFC3339))
	default:
		w.WriteHeader(int(status))
	}
}

func (c *cloud) connect(t *testing.T) *Client {
	t.Helper()
	client, err := NewClient(c.options)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.CloseIdleConnections)
	return client
}

// expectKey expects that a request to the bucket is signed with this key, and takes no longer than limit.
func (c *cloud) expectKey(t *testing.T, client *Client, key string, limit time.Duration) {
	t.Helper()
	began := time.Now()
	_, err := client.BucketExists(t.Context(), "vault")
	signature := c.signedBy.Swap("").(string)
	if took := time.Since(began); err != nil || !strings.Contains(signature, "Credential="+key+"/") || took > limit {
		t.Errorf("got %v and the signature %q after %s, want one by %s within %s", err, signature, took, key, limit)
	}
}

// expectOutage expects that a request fails with a temporary error that names the agent, and does not reach the bucket.
func (c *cloud) expectOutage(t *testing.T, client *Client, cause string) {
	t.Helper()
	c.signedBy.Store("no request")
	_, err := client.BucketExists(t.Context(), "vault")

	text := fmt.Sprint(client.DiagnoseRejectedRequest(err, err))
	namesAgent := strings.Contains(text, "credentials agent") && strings.Contains(text, cause)
	if !IsUnavailable(err) || !namesAgent || strings.Contains(text, "secret") || c.signedBy.Load() != "no request" {
		t.Errorf("got %s, and the bucket got %q; want only an outage of the agent, with the cause %q", text, c.signedBy.Load(), cause)
	}
}

// agentFaults maps each failure status of the agent to the text expected in the client's error.
var agentFaults = map[int32]string{
	http.StatusInternalServerError: "500 Internal Server Error",
	http.StatusTooManyRequests:     "429 Too Many Requests",
	silent:                         "not responded within 10s",
}

func TestFallbackToInstanceCredentialsIsOptIn(t *testing.T) {
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		c := newCloud(t, http.StatusOK)

		for _, options := range []Options{{}, {InstanceCredentials: true, CredentialsFile: filepath.Join(t.TempDir(), "absent")}} {
			if _, err := NewClient(options); err == nil {
				t.Errorf("%+v: got a client, want an error for the missing keys", options)
			}
		}

		t.Setenv("AWS_ACCESS_KEY_ID", "own")
		t.Setenv("AWS_SECRET_ACCESS_KEY", "secret")
		c.expectKey(t, c.connect(t), "own", 0)
		if got := c.requests.Load(); got != 0 {
			t.Errorf("the agent got %d requests, want none", got)
		}
	})
}

func TestRoleKeysAreRenewedBeforeTheyExpire(t *testing.T) {
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		c := newCloud(t, http.StatusOK)
		client := c.connect(t)

		time.Sleep(47 * time.Minute)
		c.expectKey(t, client, "key-1", 0)
		time.Sleep(2 * time.Minute)
		c.expectKey(t, client, "key-2", 0)
		c.expectKey(t, client, "key-2", 0)
	})
}

func TestCachedCredentialsAreUsedIfRenewalFails(t *testing.T) {
	for status, cause := range agentFaults {
		t.Run(cause, func(t *testing.T) {
			testkit.RunInVirtualTime(t, func(t *testing.T) {
				c := newCloud(t, http.StatusOK)
				client := c.connect(t)
				c.status.Store(status)

				// After 50 minutes the keys are due for renewal. Only the first request waits for the failing agent.
				time.Sleep(50 * time.Minute)
				c.expectKey(t, client, "key-1", time.Second)
				for range 100 {
					time.Sleep(100 * time.Millisecond)
					c.expectKey(t, client, "key-1", 0)
				}
				if got := c.requests.Load(); got > 12 {
					t.Errorf("the agent got %d requests, want at most one a second", got)
				}

				time.Sleep(10 * time.Minute)
				c.expectOutage(t, client, cause)

				c.status.Store(http.StatusOK)
				time.Sleep(time.Second)
				c.expectKey(t, client, "key-2", 0)
			})
		})
	}
}

func TestClientRecoversIfCredentialsAgentFailsAtStartup(t *testing.T) {
	for status, cause := range agentFaults {
		t.Run(cause, func(t *testing.T) {
			testkit.RunInVirtualTime(t, func(t *testing.T) {
				c := newCloud(t, status)
				began := time.Now()
				client := c.connect(t)
				if took := time.Since(began); took > time.Second {
					t.Errorf("Connect, which cannot be cancelled, took %s, want at most 1s", took)
				}
				c.expectOutage(t, client, cause)

				c.status.Store(http.StatusOK)
				time.Sleep(time.Second)
				c.expectKey(t, client, "key-1", 0)
			})
		})
	}
}

func TestRequestCanBeCancelledWhileAgentHangs(t *testing.T) {
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		c := newCloud(t, http.StatusOK)
		c.options.Region = "" // the region lookup fetches keys through a different code path
		client := c.connect(t)
		c.status.Store(silent)
		time.Sleep(2 * time.Hour)

		ctx, cancel := context.WithCancel(t.Context())
		time.AfterFunc(time.Second, cancel)
		began := time.Now()
		_, err := client.BucketExists(ctx, "vault")
		if took := time.Since(began); !errors.Is(err, context.Canceled) || took != time.Second {
			t.Errorf("got %v after %s, want a cancellation after 1s", err, took)
		}
	})
}

func TestNewClientFailsFastIfCloudRoleIsMissing(t *testing.T) {
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		c := newCloud(t, http.StatusNotFound)

		began := time.Now()
		_, err := NewClient(c.options)
		if IsUnavailable(err) || !strings.Contains(fmt.Sprint(err), "has issued no keys: 404") || time.Since(began) > 0 {
			t.Errorf("got %v after %s, want a permanent error with the agent's status at once", err, time.Since(began))
		}
	})
}
