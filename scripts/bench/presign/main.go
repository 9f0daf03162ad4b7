// Command presign uploads a file to MinIO, and prints a presigned URL for downloading it.
//
//	MINIO_ROOT_USER=… MINIO_ROOT_PASSWORD=… presign HOST:PORT FILE
//
// The file is stored in a new bucket with the same name as the file.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
)

func main() {
	if len(os.Args) != 3 {
		log.Fatal("usage: presign HOST:PORT FILE")
	}
	if err := run(context.Background(), os.Args[1], os.Args[2]); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context, host, file string) error {
	client, err := minio.New(host, &minio.Options{Creds: credentials.NewEnvMinio()})
	if err != nil {
		return err
	}

	name := filepath.Base(file)
	if err := client.MakeBucket(ctx, name, minio.MakeBucketOptions{}); err != nil {
		return fmt.Errorf("make the bucket %s: %w", name, err)
	}
	if _, err := client.FPutObject(ctx, name, name, file, minio.PutObjectOptions{}); err != nil {
		return fmt.Errorf("upload %s: %w", file, err)
	}

	url, err := client.PresignedGetObject(ctx, name, name, 24*time.Hour, nil)
	if err != nil {
		return err
	}
	fmt.Println(url)
	return nil
}
