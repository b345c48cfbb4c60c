package stakeengine

import (
	"archive/zip"
	"bytes"
	"errors"
	"io"
	"slices"

	"github.com/edgereel/edgereel/web/pages"
)

// maxEntryPageBytes is far more than the adapter's page needs for the settings of 32 modes.
const maxEntryPageBytes = 64 << 10

// IsAdapted reports whether [Load], of this or an earlier release, has added the adapter to a front end.
func IsAdapted(archive io.ReaderAt, sizeBytes int64) (bool, error) {
	page, err := adaptedPage(archive, sizeBytes)
	return page != nil, err
}

// CurrentPage returns a zip whose only file replaces the index.html of an adapted front end, or nil
// for any other front end. That page runs the adapter of this binary, so a game follows a brand's
// rules even if it was pushed before the adapter could enforce them.
//
// The script is inline, because browsers keep a front end's scripts for a year, and a request for a
// new one could reach a node that has not been upgraded.
func CurrentPage(archive io.ReaderAt, sizeBytes int64) ([]byte, error) {
	page, err := adaptedPage(archive, sizeBytes)
	if page == nil {
		return nil, err
	}
	script, err := pages.StakeEngineAdapter()
	if err != nil {
		return nil, err
	}
	page = bytes.Replace(page, []byte(adapterElement), slices.Concat([]byte("<script>"), script, []byte("</script>")), 1)
	var current bytes.Buffer
	w := zip.NewWriter(&current)
	if err := errors.Join(add(w, entryPage, page), w.Close()); err != nil {
		return nil, err
	}
	return current.Bytes(), nil
}

// adaptedPage returns the page that starts the adapter, or nil if the front end has none.
func adaptedPage(archive io.ReaderAt, sizeBytes int64) ([]byte, error) {
	reader, err := zip.NewReader(archive, sizeBytes)
	if err != nil && !errors.Is(err, zip.ErrInsecurePath) {
		return nil, err
	}
	find := func(name string) int {
		return slices.IndexFunc(reader.File, func(f *zip.File) bool { return f.Name == name })
	}
	entry := find(entryPage)
	if entry < 0 || find(studioPage) < 0 || reader.File[entry].UncompressedSize64 > maxEntryPageBytes {
		return nil, nil
	}
	content, err := reader.File[entry].Open()
	if err != nil {
		return nil, err
	}
	page, err := io.ReadAll(content)
	if err := errors.Join(err, content.Close()); err != nil || !bytes.Contains(page, []byte(adapterElement)) {
		return nil, err
	}
	return page, nil
}
