//go:build e2e && linux

package life

import (
	"fmt"
	"os"
	"strings"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/dcann/dcann/apps/storage/storagetest"
	"github.com/dcann/dcann/internal/testkit"
)

const (
	bucketName = "backups"
	backupDir  = "s3://" + bucketName + "/country"

	// nodePolicy is the bucket policy for the nodes. It denies DeleteObjectVersion explicitly, because MinIO treats that action
	// as part of DeleteObject.
	nodePolicy = `
		{"Effect": "Allow", "Resource": "arn:aws:s3:::backups",
			"Action": ["s3:GetBucketLocation", "s3:ListBucket", "s3:ListBucketVersions"]},
		{"Effect": "Allow", "Resource": "arn:aws:s3:::backups/*",
			"Action": ["s3:GetObject", "s3:GetObjectVersion", "s3:PutObject", "s3:DeleteObject", "s3:AbortMultipartUpload"]},
		{"Effect": "Deny", "Resource": "arn:aws:s3:::backups/*", "Action": ["s3:DeleteObjectVersion"]}`
)

// bucket is a MinIO bucket with Object Lock enabled.
type bucket struct {
	country *country
	address string        // MinIO's direct address
	owner   *minio.Client // has all permissions, and bypasses the simulated links

	credentialsFile string // holds the nodes' credentials
}

func newBucket(c *country) *bucket {
	endpoint := storagetest.StartMinIO(c.t)
	b := &bucket{country: c, address: strings.TrimPrefix(endpoint, "http://"), credentialsFile: c.site.Path("bucket-credentials")}
	b.owner = b.clientFromEnv()
	c.must(b.owner.MakeBucket(c.ctx, bucketName, minio.MakeBucketOptions{ObjectLocking: true}))

	storagetest.UseRestrictedS3Credentials(c.t, endpoint, nodePolicy)
	b.checkCannotDestroy(b.clientFromEnv())
	b.moveCredentialsToFile()

	c.must(b.owner.SetObjectLockConfig(c.ctx, bucketName, new(minio.Compliance), new(uint(1)), new(minio.Days)))
	return b
}

// clientFromEnv returns a client that uses the credentials in the current environment.
func (b *bucket) clientFromEnv() *minio.Client {
	keys := credentials.NewStaticV4(os.Getenv("AWS_ACCESS_KEY_ID"), os.Getenv("AWS_SECRET_ACCESS_KEY"),
		os.Getenv("AWS_SESSION_TOKEN"))
	client, err := minio.New(b.address, &minio.Options{Creds: keys})
	b.country.must(err)
	return client
}

// checkCannotDestroy checks that a client cannot delete an object version, even one that is not locked.
func (b *bucket) checkCannotDestroy(client *minio.Client) {
	c := b.country
	object, err := client.PutObject(c.ctx, bucketName, "probe", strings.NewReader("x"), 1, minio.PutObjectOptions{})
	c.must(err)

	err = client.RemoveObject(c.ctx, bucketName, "probe", minio.RemoveObjectOptions{VersionID: object.VersionID})
	if minio.ToErrorResponse(err).Code != minio.AccessDenied {
		c.must(fmt.Errorf("deleting a version with the nodes' credentials gives %v: expected that access is denied", err))
	}
}

// moveCredentialsToFile moves the credentials from the environment to a file, so that the nodes can only find them through their
// settings.
func (b *bucket) moveCredentialsToFile() {
	text := "[default]\n"
	for _, name := range []string{"AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN"} {
		text += strings.ToLower(name) + " = " + os.Getenv(name) + "\n"
		b.country.t.Setenv(name, "")
	}
	b.country.must(os.WriteFile(b.credentialsFile, []byte(text), 0o600))
}

// newLink returns a new simulated link to the bucket, and the endpoint URL for clients of that link.
func (b *bucket) newLink() (_ *link, endpoint string) {
	near := testkit.FreeAddress(b.country.t)
	return newLink(b.country.t, near, b.address, 0), "http://" + near
}

// unfinishedUploads returns the URLs of the objects whose multipart uploads were neither completed nor aborted.
func (b *bucket) unfinishedUploads() (urls []string) {
	for upload := range b.owner.ListIncompleteUploads(b.country.ctx, bucketName, "", true) {
		b.country.must(upload.Err)
		urls = append(urls, "s3://"+bucketName+"/"+upload.Key)
	}
	return urls
}
