package s3

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/dcann/dcann/internal/errtext"
)

// findCredentials chooses the credentials source: the environment or a file, or else the cloud role if the options allow it.
func (c *Client) findCredentials() error {
	sources := []credentials.Provider{&credentials.EnvAWS{}, &credentials.FileAWSCredentials{}}
	if file := c.options.CredentialsFile; file != "" {
		sources = []credentials.Provider{&credentials.FileAWSCredentials{Filename: file}}
	}
	c.credentials = credentials.NewChainCredentials(sources)

	missing := c.checkCredentials()
	if missing == nil || !c.options.InstanceCredentials || c.options.CredentialsFile != "" {
		return missing
	}

	// The cloud role is not added to the credentials chain, because the chain would discard the role's errors and send anonymous
	// requests.
	c.credentials = credentials.New(newRole())
	c.usesRole = true

	// The caller cannot cancel this first fetch. If the environment configures a credentials agent, wait for only a second. A
	// timeout then counts as a temporary outage: NewClient succeeds, and the client's first request reports the outage.
	ctx := context.Background()
	if isAgentNamed() {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, time.Second)
		defer cancel()
	}

	_, err := c.credentials.GetWithContext(&credentials.CredContext{Context: ctx})
	if err != nil && !IsUnavailable(err) {
		return fmt.Errorf("%w. Without a role, %w", err, missing)
	}
	return nil
}

// checkCredentials returns an error if no source currently has keys. Without keys, the client sends anonymous requests.
func (c *Client) checkCredentials() error {
	if found, err := c.credentials.GetWithContext(nil); err == nil && found.AccessKeyID != "" {
		return nil
	}

	file := &credentials.FileAWSCredentials{Filename: c.options.CredentialsFile}
	if file.Filename == "" && os.Getenv("AWS_SHARED_CREDENTIALS_FILE") == "" {
		return errors.New("there are no credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY")
	}

	// The credentials chain discards its providers' errors, so read the file again to get the error. Report only the error's
	// cause, because the parser's message may quote a key.
	_, err := file.RetrieveWithCredContext(nil)
	reason := cmp.Or(errtext.PublicCause(err), "it has no keys for the profile")
	if file.Filename != "" {
		return fmt.Errorf("%s-credentials %s: %s: expected a file in UTF-8 that this user can read, with the lines [default], "+
			"aws_access_key_id = … and aws_secret_access_key = …", c.options.Setting, file.Filename, reason)
	}
	return fmt.Errorf("there are no credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, "+
		"or check AWS_SHARED_CREDENTIALS_FILE: %s", reason)
}
