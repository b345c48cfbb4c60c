// Package blobs stores a node's content-addressed files: modules, envelopes, PAR
// sheets, reports and table containers. A blob is immutable and is named by the
// SHA-256 of its content.
//
// Once [Store.Put] or [Store.Append] has stored a blob, it is durable and matches its
// digest. If [Store.Read] or [Store.Verify] later finds a mismatch, it renames the
// file with the suffix ".damaged", and the file is never served again. The package
// does not interpret blobs, control access or track references.
//
// # Concurrency
//
// A [Store] is safe for concurrent use. Each upload has one writer at a time. A second
// writer gets [ErrBusy].
//
// # Durability
//
// Before a call returns, the blob is written to a temporary file, hashed, synced and
// renamed, and its directory is synced. At worst a crash leaves a partial upload,
// which can be resumed, or a temporary file, which [Open] removes.
//
// # Errors
//
// [ErrNotFound], [ErrBusy], [ErrTooLarge], [ErrNoSpace] and [ErrTooMany] reject a call.
// [DigestError] reports content that does not match its digest, [OffsetError] the
// offset at which to resume an upload, and [DamageError] a corrupt stored file.
package blobs
