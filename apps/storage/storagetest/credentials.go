//go:build e2e

package storagetest

import (
	"testing"

	"github.com/minio/minio-go/v7/pkg/credentials"
)

// LimitCredentials puts temporary credentials of the test's MinIO server into the environment. statements are those of an IAM
// policy, with commas between them.
func LimitCredentials(t testing.TB, endpoint, statements string) {
	t.Helper()
	role, err := credentials.NewSTSAssumeRole(endpoint, credentials.STSAssumeRoleOptions{
		AccessKey: "gate", SecretKey: Password,
		Policy: `{"Version":"2012-10-17","Statement":[` + statements + `]}`,
	})
	Must(t, err)
	keys, err := role.GetWithContext(nil)
	Must(t, err)

	t.Setenv("AWS_ACCESS_KEY_ID", keys.AccessKeyID)
	t.Setenv("AWS_SECRET_ACCESS_KEY", keys.SecretAccessKey)
	t.Setenv("AWS_SESSION_TOKEN", keys.SessionToken)
}
