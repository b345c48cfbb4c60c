// Package backup writes and reads the backup format, which FORMAT.md describes. Nodes
// use a [Writer], which cannot decrypt. Restores and drills use a [Reader].
//
// Both are safe for concurrent use. An error that is caused by the content of a backup,
// and not by an unavailable target, matches one [Defect].
package backup
