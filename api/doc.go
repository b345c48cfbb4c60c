// Package api implements the public wire protocol: strict request decoding, request
// size limits, and errors that state whether an operation was applied. The schema is
// in proto/, the generated code in edgereel/v1, and signed tokens in package token.
//
// A server that is mounted with [Handler] and uses the [Effects] interceptor rejects
// any request that it does not fully understand. Every error from such a server starts
// with its effect and carries an edgereelv1.ErrorDetail. [Procedures] lists the roles
// that may call each procedure, and [Codes] lists the error codes. The package
// contains no wallet logic.
//
// # Concurrency
//
// Everything here is stateless after construction and safe for concurrent use.
//
// # Errors
//
// [Refuse] and [Error] create errors, and [DetailOf] inspects them. An error without a
// detail has the effect unknown: the operation may or may not have been applied.
package api
