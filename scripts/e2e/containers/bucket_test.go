//go:build e2e && linux

package containers

import (
	"fmt"
	"io"
	"strings"

	"filippo.io/age"
	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/dcann/dcann/internal/testkit"
)

// These describe the MinIO server that engine/start.sh starts in the sandbox.
const (
	bucketHost   = "10.74.0.1:9000"
	bucketUser   = "operator"
	bucketSecret = "only-for-this-test"
	bucketName   = "backups"
)

func (o *operator) bucket() *minio.Client {
	o.t.Helper()
	client, err := minio.New(bucketHost, &minio.Options{Creds: credentials.NewStaticV4(bucketUser, bucketSecret, "")})
	if err != nil {
		o.t.Fatal(err)
	}
	return client
}

// nameBucket replaces the placeholders for the bucket in each backups.env file, as the guide instructs.
func (o *operator) nameBucket() {
	o.t.Helper()
	const edits = "s/YOUR-BUCKET/%s/; s,https://s3.example,http://%s,; s/YOUR-ACCESS-KEY/%s/; s/YOUR-SECRET-KEY/%s/"
	o.shell(fmt.Sprintf("sed -i '"+edits+"' */backups.env", bucketName, bucketHost, bucketUser, bucketSecret))
}

func (o *operator) createBucket() {
	o.t.Helper()
	if err := o.bucket().MakeBucket(o.t.Context(), bucketName, minio.MakeBucketOptions{ObjectLocking: true}); err != nil {
		o.t.Fatalf("creating the bucket: %v", err)
	}
}

// decryptObjects returns the concatenated plaintext of the objects whose names begin with prefix.
func (o *operator) decryptObjects(client *minio.Client, key []age.Identity, prefix string) (string, error) {
	var all strings.Builder
	ctx := o.t.Context()
	for listed := range client.ListObjectsIter(ctx, bucketName, minio.ListObjectsOptions{Prefix: prefix, Recursive: true}) {
		if listed.Err != nil {
			return "", listed.Err
		}
		if listed.Size == 0 { // an empty marker file
			continue
		}

		object, err := client.GetObject(ctx, bucketName, listed.Key, minio.GetObjectOptions{})
		if err != nil {
			return "", err
		}
		plain, err := age.Decrypt(object, key...)
		if err == nil {
			_, err = io.Copy(&all, plain)
		}
		_ = object.Close()
		if err != nil {
			return "", fmt.Errorf("decrypting %s: %w", listed.Key, err)
		}
	}
	return all.String(), nil
}

func (o *operator) backupKey() []age.Identity {
	o.t.Helper()
	key, err := age.ParseIdentities(strings.NewReader(o.shell("cat ~/backup-key.txt")))
	if err != nil {
		o.t.Fatal(err)
	}
	return key
}

func (o *operator) wantBucketEncrypted() {
	o.t.Helper()
	content, err := o.decryptObjects(o.bucket(), o.backupKey(), "")
	if err != nil || content == "" {
		o.t.Fatalf("the backup key opens %d bytes of the bucket (error %v), want all of its objects", len(content), err)
	}
}

// awaitInBucket waits until the decrypted objects whose names begin with prefix contain text.
func (o *operator) awaitInBucket(prefix, text string) {
	o.t.Helper()
	client := o.bucket()
	key := o.backupKey()

	testkit.RetryUntilOKWithin(o.t, 2*testkit.WaitTimeout, func() error {
		content, err := o.decryptObjects(client, key, prefix)
		if err == nil && !strings.Contains(content, text) {
			return fmt.Errorf("no object %s… has the text %q", prefix, text)
		}
		return err
	})
}
