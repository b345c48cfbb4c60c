package frontend

import (
	"archive/zip"
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"hash/crc32"
)

var errNotUTF8 = errors.New("is not named in UTF-8: pass the directory instead of a zip, or rename the file")

// withUTF8Names rewrites a zip whose names are in a Windows code page, which nodes refuse, and checks
// the result. It uses the Unicode path fields, and removes the directories that contain everything.
func withUTF8Names(archive []byte) ([]byte, error) {
	reader, err := zip.NewReader(bytes.NewReader(archive), int64(len(archive)))
	if err != nil && !errors.Is(err, zip.ErrInsecurePath) {
		return nil, err
	}
	for _, entry := range reader.File {
		const utf8Flag = 0x800
		entry.Name, entry.Extra, entry.Flags = cmp.Or(unicodePath(entry), entry.Name), nil, entry.Flags|utf8Flag
	}
	entries := servedEntries(reader)
	if err := stripTopDirectories(entries); err != nil {
		return nil, err
	}
	var rewritten bytes.Buffer
	w := zip.NewWriter(&rewritten)
	for _, entry := range entries {
		if err := w.Copy(entry); err != nil || rewritten.Len() > MaxZipBytes { // entries can overlap
			return nil, cmp.Or(err, errZipTooLarge)
		}
	}
	err = w.Close()
	return rewritten.Bytes(), cmp.Or(err, Check(bytes.NewReader(rewritten.Bytes()), int64(rewritten.Len())))
}

// unicodePath returns the name in an entry's extra field 0x7075, or "". That field has a version,
// the checksum of the name that it replaces, and the new name.
func unicodePath(entry *zip.File) string {
	prefix := binary.LittleEndian.AppendUint32([]byte{1}, crc32.ChecksumIEEE([]byte(entry.Name)))
	for extra := entry.Extra; len(extra) >= 4; {
		end := min(4+int(binary.LittleEndian.Uint16(extra[2:])), len(extra))
		if name, ok := bytes.CutPrefix(extra[4:end], prefix); ok && binary.LittleEndian.Uint16(extra) == 0x7075 {
			return string(name)
		}
		extra = extra[end:]
	}
	return ""
}
