package journal

import "path/filepath"

// path is where a segment of a journal on a real disk lies.
func (j *Journal) path(first uint64) string {
	return filepath.Join(j.cfg.Dir, segmentName(first))
}

// archivePath is the path of a segment in Config.Archive.
func (j *Journal) archivePath(ref SegmentRef) string {
	return filepath.Join(j.cfg.Archive, filepath.FromSlash(ref.ArchiveName()))
}
