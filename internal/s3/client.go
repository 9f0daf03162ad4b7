// Package s3 is the S3 client code that is shared by all backups and by a gate's file storage. It handles bucket URLs,
// credentials, connections, error diagnosis and multipart uploads.
//
// Start with NewClient.
package s3

import (
	"cmp"
	"crypto/x509"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/internal/pemfile"
)

// Options configures the connection to an S3 server. Empty fields default to the standard AWS environment variables.
type Options struct {
	Endpoint            string
	Region              string
	CredentialsFile     string // in the format of ~/.aws/credentials; if set, no other source is tried
	InstanceCredentials bool   // as a last resort, query the cloud's metadata service
	CAFile              string // CA certificates to trust instead of the system's
	Proxy               string // proxy URL; overrides HTTPS_PROXY and HTTP_PROXY
	SingleTry           bool   // disables the client's retries, for callers that retry themselves

	// Setting and Owner are used only in error messages. Setting is the prefix of the settings' names, as in "<Setting>-region".
	// Owner says whose credentials these are, as in "<Owner>'s keys are wrong".
	Setting, Owner string
}

// Client is a client for one S3 server, with its own connection pool. It is safe for concurrent use.
type Client struct {
	minio.Core
	Transport *http.Transport
	Region    string // empty if the client discovers the region

	options     Options
	failover    http.RoundTripper // wraps Transport
	credentials *credentials.Credentials
	usesRole    bool
}

// IsURL reports whether location looks like a bucket URL, even a mistyped one, rather than a file path.
func IsURL(location string) bool {
	return strings.Contains(location, "://") || strings.HasPrefix(strings.ToLower(location), "s3:")
}

// ParseLocation splits s3://BUCKET/PREFIX. The prefix may be empty, and has no slash at either end.
func ParseLocation(location string) (bucket, prefix string, _ error) {
	u, err := url.Parse(strings.TrimSpace(location))
	valid := err == nil && u.Scheme == "s3" && isPlainURL(u)
	if !valid || u.Port() != "" {
		return "", "", SettingError("write the bucket as s3://BUCKET or s3://BUCKET/PREFIX, " +
			"without credentials, server or parameters")
	}
	return u.Host, path.Clean("/" + u.Path)[1:], nil
}

// ParseEndpoint parses and validates the URL of an S3 server.
func ParseEndpoint(address string) (*url.URL, error) {
	endpoint, err := url.Parse(strings.TrimSpace(address))
	isHTTP := err == nil && (endpoint.Scheme == "https" || endpoint.Scheme == "http")
	if !isHTTP || !isPlainURL(endpoint) || len(endpoint.Path) > 1 {
		return nil, SettingError("write its endpoint as https://HOST or http://HOST:PORT, without credentials or a path")
	}
	return endpoint, nil
}

// isPlainURL reports whether u has only a host and a path. An "@" in the path is treated as a sign of credentials: if the secret
// in KEY:SECRET@HOST contains a slash, the URL parser reads everything from that slash on as the path.
func isPlainURL(u *url.URL) bool {
	hasCredentials := u.User != nil || strings.Contains(u.Path, "@")
	hasExtras := u.RawQuery != "" || u.Fragment != ""
	return u.Host != "" && !hasCredentials && !hasExtras
}

// NewClient finds the credentials, and returns a client. It sends no request to the S3 server. If a cloud role's credentials
// agent is temporarily unavailable, NewClient succeeds, and the client's requests fail until the agent is back.
func NewClient(o Options) (*Client, error) {
	given := cmp.Or(o.Endpoint, os.Getenv("AWS_ENDPOINT_URL_S3"), os.Getenv("AWS_ENDPOINT_URL"))
	endpoint, err := ParseEndpoint(cmp.Or(given, "https://s3.amazonaws.com"))
	if err != nil {
		return nil, err
	}

	c := &Client{options: o}
	if err := c.findCredentials(); err != nil {
		return nil, err
	}
	c.Transport, err = NewTransport(o)
	if err != nil {
		return nil, err
	}
	c.failover = outbound.WrapWithFailover(c.Transport)

	tries := 4
	if o.SingleTry {
		tries = 1
	}
	c.Region = cmp.Or(o.Region, os.Getenv("AWS_REGION"), os.Getenv("AWS_DEFAULT_REGION"))
	c.Core.Client, err = minio.New(endpoint.Host, &minio.Options{
		Creds: c.credentials, Secure: endpoint.Scheme == "https", Transport: notFoundCheckTransport{c.failover},
		MaxRetries: tries, Region: c.Region,
	})
	if err != nil {
		return nil, err
	}

	// By default, minio-go replaces any Amazon endpoint with its dual-stack variant, which a firewall may not allow.
	c.SetS3EnableDualstack(given == "" || strings.Contains(endpoint.Host, ".dualstack."))
	return c, nil
}

// NewTransport returns an HTTP transport for an S3 server, using o.CAFile and o.Proxy.
func NewTransport(o Options) (*http.Transport, error) {
	// S3 speaks HTTP/1.1. Compression is off, because an object must arrive exactly as it was stored.
	t := outbound.NewTransport(nil)
	t.ForceAttemptHTTP2 = false
	t.DisableCompression = true
	t.MaxIdleConnsPerHost = 256
	t.ResponseHeaderTimeout = time.Minute

	if o.CAFile != "" {
		text, err := pemfile.Read(o.CAFile)
		if err != nil {
			return nil, fmt.Errorf("%s-ca: %w", o.Setting, err)
		}
		t.TLSClientConfig.RootCAs = x509.NewCertPool()
		if !t.TLSClientConfig.RootCAs.AppendCertsFromPEM(text) {
			return nil, fmt.Errorf("%s-ca %s holds no certificate: expected PEM, which begins with -----BEGIN CERTIFICATE-----",
				o.Setting, o.CAFile)
		}
	}

	if o.Proxy != "" {
		proxy, err := url.Parse(strings.TrimSpace(o.Proxy))
		if err != nil || proxy.Host == "" { // omit err, which may quote a password
			return nil, fmt.Errorf("%s-proxy is no URL: write it as http://HOST:PORT", o.Setting)
		}
		t.Proxy = http.ProxyURL(proxy)
	}
	return t, nil
}

func (c *Client) CloseIdleConnections() { outbound.CloseIdleConnections(c.failover) }
