package frontend

import (
	"archive/zip"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/testkit/tier"
)

// sparseFile leaves a hole in place of each large write, which must consist of zeros.
type sparseFile struct{ file *os.File }

func (f sparseFile) Write(p []byte) (int, error) {
	if len(p) < 1<<20 {
		return f.file.Write(p)
	}
	_, err := f.file.Seek(int64(len(p)), io.SeekCurrent)
	return len(p), err
}

// zipOfVideos writes a front end with eight videos of the given size.
func zipOfVideos(t *testing.T, videoBytes int) (archive *os.File, sizeBytes int64) {
	archive, err := os.Create(filepath.Join(t.TempDir(), "front-end.zip"))
	must(t, err)
	t.Cleanup(func() { must(t, archive.Close()) })
	w, video := zip.NewWriter(sparseFile{archive}), make([]byte, videoBytes)
	_, err = w.Create(entryPage)
	must(t, err)
	crc := crc32.ChecksumIEEE(video)
	for i := range 8 {
		out, err := w.CreateRaw(&zip.FileHeader{Name: fmt.Sprint(i, ".mp4"), CRC32: crc, CompressedSize64: uint64(videoBytes), UncompressedSize64: uint64(videoBytes)})
		must(t, err)
		_, err = out.Write(video)
		must(t, err)
	}
	must(t, w.Close())
	sizeBytes, err = archive.Seek(0, io.SeekCurrent)
	must(t, err)
	return archive, sizeBytes
}

// countingResponse keeps no body.
type countingResponse struct {
	http.ResponseWriter

	bodyBytes int
}

func (c *countingResponse) Write(p []byte) (int, error) {
	c.bodyBytes += len(p)
	return len(p), nil
}

func TestLargestFrontEnd_IsNeverHeldInMemory(t *testing.T) {
	const videoBytes = MaxFileBytes - 1024
	archive, sizeBytes := zipOfVideos(t, videoBytes)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	must(t, Check(archive, sizeBytes))
	index, err := ReadIndex(archive, sizeBytes)
	must(t, err)
	response := &countingResponse{ResponseWriter: httptest.NewRecorder()}
	Bundle{Archive: archive, Index: index}.Serve(response, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/", nil), "7.mp4")
	runtime.ReadMemStats(&after)
	if allocated := after.TotalAlloc - before.TotalAlloc; response.bodyBytes != videoBytes || allocated > 8<<20 {
		t.Errorf("served %d bytes of a zip of %d, and allocated %d", response.bodyBytes, sizeBytes, allocated)
	}
	if err := Check(zipOfVideos(t, MaxFileBytes)); !errors.Is(err, errZipTooLarge) {
		t.Errorf("a zip of over 512 MiB: %v", err)
	}
}

func TestPack_RefusesALargeDirectoryWithoutHoldingIt(t *testing.T) {
	tier.CI(t) // it writes 576 MiB
	for videos, want := range map[int]string{9: "zip is larger than 512 MiB", 85: "unpacks to more than 1024 MiB"} {
		dir, temporary := t.TempDir(), t.TempDir()
		t.Setenv("TMPDIR", temporary)
		for i := range videos {
			path := filepath.Join(dir, fmt.Sprint(i, ".mp4"))
			must(t, errors.Join(os.WriteFile(path, nil, 0o600), os.Truncate(path, MaxFileBytes)))
		}
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err := Pack(os.DirFS(dir))
		runtime.ReadMemStats(&after)
		if allocated := after.TotalAlloc - before.TotalAlloc; !strings.Contains(fmt.Sprint(err), want) || allocated > 8<<20 {
			t.Errorf("%d videos: allocated %d bytes, and got %v", videos, allocated, err)
		}
		if left, err := os.ReadDir(temporary); len(left) > 0 || err != nil {
			t.Errorf("%d videos: %v is left: %v", videos, left, err)
		}
	}
}
