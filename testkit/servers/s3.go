package servers

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/trust/provision"
)

// This file runs a real S3 server, SeaweedFS, on loopback for tests.

// The server's bucket, and the keys of a user without administrative rights.
const (
	Bucket    = "edgereel"
	AccessKey = "test-access-key"
	SecretKey = "test-secret-key"
)

const identities = `{"identities": [
	{"name": "admin", "credentials": [{"accessKey": "admin", "secretKey": "admin"}], "actions": ["Admin"]},
	{"name": "test", "credentials": [{"accessKey": "` + AccessKey + `", "secretKey": "` + SecretKey + `"}], "actions": ["Read", "Write", "List"]}]}`

// Start runs a server until the test ends, and returns an empty target on it. Without
// SeaweedFS the test is skipped, or fails in CI.
func Start(t testing.TB) config.Target {
	t.Helper()
	dir, weed := t.TempDir(), FromConda(t, "seaweedfs-4.18", "weed")
	for name, text := range map[string]string{
		"s3.json":     identities,
		"credentials": "[default]\naws_access_key_id = " + AccessKey + "\naws_secret_access_key = " + SecretKey + "\n",
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	args := []string{
		weed, "-logtostderr", "server", "-dir=.", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false", "-master.peers=none",
		"-master.volumeSizeLimitMB=1024", "-volume.max=32", "-volume.minFreeSpace=0", "-filer.localSocket=filer.sock",
		"-s3", "-s3.config=s3.json", "-s3.localSocket=s3.sock", "-s3.port.iceberg=0",
	}
	port, err := provision.FreePorts(8)
	if err != nil {
		t.Fatal(err)
	}
	for i, service := range []string{"s3", "master", "volume", "filer"} {
		args = append(args, fmt.Sprintf("-%s.port=%d", service, port+2*i), fmt.Sprintf("-%s.port.grpc=%d", service, port+2*i+1))
	}
	address := fmt.Sprintf("127.0.0.1:%d", port)
	Run(t, dir, args, func(ctx context.Context) error { return createBucket(ctx, address) })
	return config.Target{URL: "s3://" + Bucket + "/test", Endpoint: "http://" + address, CredentialsFile: filepath.Join(dir, "credentials")}
}

// createBucket succeeds once the bucket exists and accepts an object.
func createBucket(ctx context.Context, address string) error {
	return asAdmin(address, func(client *minio.Client) error {
		_ = client.MakeBucket(ctx, Bucket, minio.MakeBucketOptions{}) // the upload shows whether it exists
		_, err := client.PutObject(ctx, Bucket, "ready", strings.NewReader("ready"), 5, minio.PutObjectOptions{})
		return err
	})
}

// EnableVersioning makes the server's bucket keep replaced and deleted objects.
func EnableVersioning(t testing.TB, server config.Target) {
	t.Helper()
	err := asAdmin(strings.TrimPrefix(server.Endpoint, "http://"), func(client *minio.Client) error { return client.EnableVersioning(t.Context(), Bucket) })
	if err != nil {
		t.Fatal(err)
	}
}

// NextSecond waits for the next second and returns its start, because S3 dates versions in whole seconds.
func NextSecond() (startMS int64) {
	next := time.Now().Truncate(time.Second).Add(time.Second)
	for time.Now().Before(next) {
		<-time.After(time.Until(next))
	}
	return next.UnixMilli()
}

func asAdmin(address string, use func(*minio.Client) error) error {
	transport, err := minio.DefaultTransport(false)
	if err != nil {
		return err
	}
	defer transport.CloseIdleConnections()
	client, err := minio.New(address, &minio.Options{Creds: credentials.NewStaticV4("admin", "admin", ""), Region: "us-east-1", Transport: transport, MaxRetries: 1})
	if err != nil {
		return err
	}
	return use(client)
}
