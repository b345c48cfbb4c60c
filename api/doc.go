// Package api is the edge of the wire: strict requests, errors that say what
// happened to the money, and the limits of a call. The schema is in proto/,
// its generated code in edgereel/v1, signed tokens in token.
//
// What it promises: a server mounted through [Handler] with [Effects] among
// its interceptors refuses requests it does not understand completely, and
// every error such a server sends begins with its effect and carries an
// edgereelv1.ErrorDetail. [Procedures] says who may call what, and [Codes] what
// each error means. The package decides nothing about money.
//
// # Concurrency
//
// Everything here is stateless after construction and safe for concurrent use.
//
// # Errors
//
// [Refuse] and [Error] build them, [DetailOf] reads them. An error without a detail is of
// unknown effect: whoever made it did not say, so nobody may guess.
package api
