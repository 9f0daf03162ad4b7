//go:build e2e

package storagetest

import (
	"testing"

	"github.com/minio/minio-go/v7/pkg/credentials"
)

// UseRestrictedS3Credentials gets temporary credentials from the test's MinIO server, and sets them in the environment. The
// credentials are restricted by the given comma-separated IAM policy statements.
func UseRestrictedS3Credentials(t testing.TB, endpoint, policyStatements string) {
	t.Helper()
	role, err := credentials.NewSTSAssumeRole(endpoint, credentials.STSAssumeRoleOptions{
		AccessKey: "gate", SecretKey: ServerPassword,
		Policy: `{"Version":"2012-10-17","Statement":[` + policyStatements + `]}`,
	})
	Must(t, err)
	keys, err := role.GetWithContext(nil)
	Must(t, err)

	t.Setenv("AWS_ACCESS_KEY_ID", keys.AccessKeyID)
	t.Setenv("AWS_SECRET_ACCESS_KEY", keys.SecretAccessKey)
	t.Setenv("AWS_SESSION_TOKEN", keys.SessionToken)
}
