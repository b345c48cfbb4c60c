// Package s3test runs a real S3 server, SeaweedFS, on loopback for tests.
package s3test

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/config"
)

// The server's bucket, and the keys of a user without administrative rights.
const (
	Bucket    = "edgereel"
	AccessKey = "test-access-key"
	SecretKey = "test-secret-key"
)

// installation is the directory into which install.sh puts SeaweedFS.
const installation = "edgereel/seaweedfs-4.18"

const identities = `{"identities": [
	{"name": "admin", "credentials": [{"accessKey": "admin", "secretKey": "admin"}], "actions": ["Admin"]},
	{"name": "test", "credentials": [{"accessKey": "` + AccessKey + `", "secretKey": "` + SecretKey + `"}], "actions": ["Read", "Write", "List"]}]}`

// Start runs a server until the test ends, and returns an empty target on it. Without
// SeaweedFS the test is skipped, or fails in CI.
func Start(t testing.TB) config.Target {
	t.Helper()
	dir, weed := t.TempDir(), program(t)
	for name, text := range map[string]string{
		"s3.json":     identities,
		"credentials": "[default]\naws_access_key_id = " + AccessKey + "\naws_secret_access_key = " + SecretKey + "\n",
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	args := []string{
		"-logtostderr", "server", "-dir=.", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false", "-master.peers=none",
		"-master.volumeSizeLimitMB=1024", "-volume.max=32", "-volume.minFreeSpace=0", "-filer.localSocket=filer.sock",
		"-s3", "-s3.config=s3.json", "-s3.localSocket=s3.sock", "-s3.port.iceberg=0",
	}
	ports := freePorts(t, 8)
	for i, service := range []string{"s3", "master", "volume", "filer"} {
		args = append(args, fmt.Sprintf("-%s.port=%d", service, ports[2*i]), fmt.Sprintf("-%s.port.grpc=%d", service, ports[2*i+1]))
	}
	// The server must outlive t.Context, so that the test's cleanups can still use it.
	running, stop := context.WithCancel(context.Background())
	var output strings.Builder
	server := exec.CommandContext(running, weed, args...)
	server.Dir, server.Stdout, server.Stderr = dir, &output, &output
	exited := make(chan struct{})
	go func() {
		defer close(exited)
		defer stop()
		err := server.Run()
		fmt.Fprintln(&output, err)
	}()
	t.Cleanup(func() { stop(); <-exited })
	address := fmt.Sprintf("127.0.0.1:%d", ports[0])
	if err := createBucket(running, address); err != nil {
		stop()
		<-exited
		t.Fatalf("SeaweedFS did not start: %v\n%s", err, &output)
	}
	return config.Target{URL: "s3://" + Bucket + "/test", Endpoint: "http://" + address, CredentialsFile: filepath.Join(dir, "credentials")}
}

func program(t testing.TB) string {
	t.Helper()
	cache := os.Getenv("XDG_CACHE_HOME")
	if cache == "" {
		cache = filepath.Join(os.Getenv("HOME"), ".cache")
	}
	path, err := exec.LookPath(filepath.Join(cache, installation, "bin", "weed"))
	if err != nil {
		const reason = "this test needs an S3 server; install SeaweedFS with internal/testkit/s3test/install.sh"
		if os.Getenv("EDGEREEL_TOOLCHAINS") == "required" {
			t.Fatal(reason)
		}
		t.Skip(reason)
	}
	return path
}

func freePorts(t testing.TB, n int) (ports []int) {
	t.Helper()
	var listeners []net.Listener
	for range n {
		listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		listeners, ports = append(listeners, listener), append(ports, listener.Addr().(*net.TCPAddr).Port)
	}
	for _, listener := range listeners {
		_ = listener.Close() // it has no connections
	}
	return ports
}

// createBucket retries until the bucket exists and accepts an object.
func createBucket(ctx context.Context, address string) error {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	transport, err := minio.DefaultTransport(false)
	if err != nil {
		return err
	}
	defer transport.CloseIdleConnections()
	client, err := minio.New(address, &minio.Options{Creds: credentials.NewStaticV4("admin", "admin", ""), Region: "us-east-1", Transport: transport, MaxRetries: 1})
	if err != nil {
		return err
	}
	for {
		_ = client.MakeBucket(ctx, Bucket, minio.MakeBucketOptions{}) // the upload shows whether it exists
		_, err := client.PutObject(ctx, Bucket, "ready", strings.NewReader("ready"), 5, minio.PutObjectOptions{})
		if err == nil || !wait.For(ctx, 50*time.Millisecond) {
			return err
		}
	}
}
