package target

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/edgereel/edgereel/internal/bounded"
	"github.com/edgereel/edgereel/storage/objectstore"
)

// credentialsOf selects exactly one source of credentials. minio-go's chain of sources
// would hide errors and fall back to anonymous requests.
func credentialsOf(cfg objectstore.Target) *credentials.Credentials {
	switch {
	case cfg.IAMRole:
		return credentials.NewIAM("")
	case cfg.CredentialsFile != "":
		return credentials.New(&fileCredentials{FileAWSCredentials: credentials.FileAWSCredentials{Filename: cfg.CredentialsFile}})
	}
	return credentials.New(&envCredentials{})
}

// CheckCredentialsFile returns an error unless the target's credentials_file has usable keys.
func CheckCredentialsFile(cfg objectstore.Target) error {
	_, err := credentialsOf(cfg).GetWithContext(nil)
	return err
}

type envCredentials struct{ credentials.EnvAWS }

func (*envCredentials) IsExpired() bool { return true }

func (e *envCredentials) RetrieveWithCredContext(cc *credentials.CredContext) (credentials.Value, error) {
	value, err := e.EnvAWS.RetrieveWithCredContext(cc)
	if err == nil && value.SignerType.IsAnonymous() {
		err = errors.New("there are no S3 credentials; set credentials_file or iam_role, or AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY")
	}
	return value, err
}

// fileCredentials reads a shared credentials file again whenever it changes.
type fileCredentials struct {
	credentials.FileAWSCredentials

	// loaded describes the file at the last successful read.
	loaded  fs.FileInfo
	expires time.Time
}

func (f *fileCredentials) IsExpired() bool {
	info, err := os.Stat(f.Filename)
	if err != nil || f.loaded == nil || !info.ModTime().Equal(f.loaded.ModTime()) || info.Size() != f.loaded.Size() {
		return true
	}
	return !f.expires.IsZero() && f.FileAWSCredentials.IsExpired()
}

func (f *fileCredentials) RetrieveWithCredContext(cc *credentials.CredContext) (credentials.Value, error) {
	info, _ := os.Stat(f.Filename) // the read below reports the error
	if info != nil && info.Size() > bounded.TextBytes {
		return credentials.Value{}, fmt.Errorf("credentials_file %s: %w of 16 MiB", f.Filename, bounded.ErrTooLarge)
	}
	value, err := f.FileAWSCredentials.RetrieveWithCredContext(cc)
	if _, unreadable := errors.AsType[*fs.PathError](err); unreadable {
		return value, fmt.Errorf("read credentials_file: %s", err) //nolint:errorlint // ErrNotExist would be mistaken for a missing object
	}
	if err != nil || value.AccessKeyID == "" {
		// The parser's error is omitted, because it can quote a line with the secret key.
		return value, fmt.Errorf("credentials_file %s has no usable keys; it must be UTF-8 text with aws_access_key_id and aws_secret_access_key under [default], or under the profile in AWS_PROFILE", f.Filename)
	}
	f.loaded, f.expires = info, value.Expiration
	return value, nil
}
