package datadir

// Subdirectories of the data directory.
const (
	BlobsDir    = "blobs"
	CompiledDir = "compiled"
)
