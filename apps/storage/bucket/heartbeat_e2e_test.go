//go:build e2e

package bucket

import (
	"strconv"
	"testing"

	"github.com/minio/minio-go/v7/pkg/lifecycle"

	"github.com/dcann/dcann/apps/storage/storagetest"
)

// openWithPolicy opens the bucket with temporary credentials of the test's MinIO server, limited by a policy's statements.
func openWithPolicy(t *testing.T, endpoint, statements string) *Store {
	storagetest.UseRestrictedS3Credentials(t, endpoint, statements)
	s, err := Open(t.Context(), "s3://vault/files", Options{Endpoint: endpoint, Region: "us-east-1"})
	must(t, err)
	t.Cleanup(func() { s.Close() })
	return s
}

func TestOldHeartbeatVersionsArePruned(t *testing.T) {
	const allowAll = `{"Effect":"Allow","Action":["s3:*"],"Resource":["arn:aws:s3:::*"]}`
	const keepVersions = `{"Effect":"Deny","Action":["s3:DeleteObjectVersion"],"Resource":["arn:aws:s3:::*"]}`
	ctx := t.Context()
	endpoint := storagetest.StartMinIO(t)
	allowed := openWithPolicy(t, endpoint, allowAll)
	denied := openWithPolicy(t, endpoint, allowAll+","+keepVersions)

	prune := func(owner string, want int, wantText string) {
		t.Helper()
		if removed, err := allowed.DeleteOldHeartbeats(ctx, owner); err != nil || removed != want {
			t.Fatalf("PruneHeartbeat(%s): got %d, %v; want %d", owner, removed, err, want)
		}
		if text, err := allowed.ReadHeartbeat(ctx, owner); err != nil || text != wantText {
			t.Fatalf("ReadHeartbeat(%s): got %q, %v; want %q", owner, text, err, wantText)
		}
	}

	must(t, allowed.WriteHeartbeat(ctx, "a", "unversioned"))
	prune("a", 0, "unversioned")

	// Credentials that cannot delete versions can still write heartbeats.
	must(t, allowed.client.EnableVersioning(ctx, "vault"))
	for i := range maxPruned + 2 {
		must(t, denied.WriteHeartbeat(ctx, "a", strconv.Itoa(i)))
	}
	for _, owner := range []string{"a", "ab", "ab"} {
		must(t, denied.WriteHeartbeat(ctx, owner, "last"))
	}
	if removed, err := denied.DeleteOldHeartbeats(ctx, "a"); err == nil || removed != 0 {
		t.Fatalf("PruneHeartbeat without the permission: got %d, %v; want a refusal", removed, err)
	}

	// A backlog of old versions is removed in batches of maxPruned. The versions of owner "ab" are left alone.
	prune("a", maxPruned, "last")
	prune("a", 2, "last")
	prune("a", 0, "last")
	prune("ab", 1, "last")

	// A lifecycle rule that covers only the heartbeat does not silence the warning about customers' files.
	rule := lifecycle.Rule{ID: "gate-mark", Status: "Enabled", RuleFilter: lifecycle.Filter{Prefix: "files/" + heartbeatPrefix}}
	rule.NoncurrentVersionExpiration.NoncurrentDays = 1
	must(t, allowed.client.SetBucketLifecycle(ctx, "vault", &lifecycle.Configuration{Rules: []lifecycle.Rule{rule}}))
	if warnings, err := denied.Check(ctx); err != nil || len(warnings) != 1 {
		t.Errorf("Check: got %q, %v; want one warning", warnings, err)
	}
}
