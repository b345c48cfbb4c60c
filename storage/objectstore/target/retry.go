package target

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/minio/minio-go/v7"

	"github.com/edgereel/edgereel/internal/wait"
)

const (
	firstRetryPause = 200 * time.Millisecond
	maxRetryPause   = 5 * time.Second
	// noticeEvery limits how often Retry.Notify is called, however many requests fail.
	noticeEvery = 10 * time.Second
)

// Retry makes a bucket's store wait for the end of an outage. It is meant for commands. A node
// keeps the zero value, and repeats its whole task instead.
type Retry struct {
	// For is how long a request is repeated.
	For time.Duration
	// Notify, if set, receives a failure and the time that is left.
	Notify func(err error, left time.Duration)
}

// persist repeats a request while it fails temporarily. It returns minio-go's own error if that
// is permanent.
func (s *s3) persist(ctx context.Context, request func() error) error {
	var deadline time.Time
	for pause := firstRetryPause; ; pause = min(2*pause, maxRetryPause) {
		err := request()
		if err == nil {
			s.reached.Store(true)
		}
		if err == nil || s.retry.For <= 0 || ctx.Err() != nil || !s.isTemporary(err) {
			return err
		}
		now := time.Now()
		if deadline.IsZero() {
			deadline = now.Add(s.retry.For)
		}
		if !now.Before(deadline) {
			return fmt.Errorf("gave up after %s: %w", s.retry.For, err)
		}
		if last := s.notified.Load(); s.retry.Notify != nil && (last == nil || now.Sub(*last) >= noticeEvery) && s.notified.CompareAndSwap(last, &now) {
			s.retry.Notify(err, deadline.Sub(now))
		}
		if !wait.For(ctx, min(pause, deadline.Sub(now))) {
			return ctx.Err()
		}
	}
}

// isTemporary reports whether waiting may help. A failure that wrong settings could also cause
// counts only once the same settings have worked.
func (s *s3) isTemporary(err error) bool {
	response := minio.ToErrorResponse(err)
	switch status := response.StatusCode; {
	case errors.Is(err, errRangeIgnored), status == http.StatusNotImplemented:
		return false
	case status >= http.StatusInternalServerError, status == http.StatusTooManyRequests, status == http.StatusRequestTimeout, response.Code == "RequestTimeout":
		return true
	case status == 0, isForeignNotFound(response), response.Code == "ExpiredToken": // a credentials file can be renewed
		return s.reached.Load()
	}
	return false
}

// isForeignNotFound reports whether a 404 has no S3 error in its body. minio-go calls that NoSuchKey.
func isForeignNotFound(response minio.ErrorResponse) bool {
	return response.StatusCode == http.StatusNotFound && response.XMLName.Local == ""
}
