package datadir

// NodeFile is the store's main file, which every data directory has.
const NodeFile = "node.db"

// Subdirectories of the data directory.
const (
	AuditDir    = "audit"
	BlobsDir    = "blobs"
	ChecksDir   = "checks"
	CompiledDir = "compiled"
	RootsDir    = "roots"
)
