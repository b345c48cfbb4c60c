package api

import (
	"compress/flate"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"
)

// MaxRequestBytes limits the size of a request message, before and after
// decompression. Typical requests are well below 1 KiB.
const MaxRequestBytes = 64 << 10

// discardedBytes is how much of an oversized request is read and discarded, so that
// the sender receives the error instead of a connection reset.
const discardedBytes = 16 << 20

const (
	codeTooLarge         = "request_too_large"
	codeMalformed        = "malformed_request"
	codeWrongContentType = "wrong_content_type"
	codeUnknownProcedure = "unknown_procedure"
)

// Handler serves the procedures of server over Connect, gRPC and gRPC-Web, with strict
// codecs and a request size limit. Any other request gets an API error. The server's
// first interceptor must be [Effects]. Handler replaces the server's handler for
// unknown procedures. Later options override earlier ones.
func Handler(server *connect.Server, options ...connecthttp.Option) http.Handler {
	options = append([]connecthttp.Option{
		connecthttp.WithCodecs(StrictCodecs()...),
		connecthttp.WithReadMaxBytes(MaxRequestBytes),
	}, options...)
	server.SetUnknownHandler(func(ctx context.Context, _ connect.Spec, _ connect.ServerStream) error {
		markStarted(ctx)
		return unknownProcedure()
	})
	mux := http.NewServeMux()
	connecthttp.Mount(mux, server, options...)
	writer := connecthttp.NewErrorWriter(options...)
	return http.HandlerFunc(func(response http.ResponseWriter, r *http.Request) {
		w := &statusWriter{ResponseWriter: response}
		call, unary := carriesCall(r.Header.Get("Content-Type"))
		switch {
		case r.Method != http.MethodPost:
			w.Header().Set("Allow", http.MethodPost)
			w.refuse(r, writer, usual("wrong_method"), "procedures must be called with POST")
		case !call:
			r.Header.Set("Content-Type", "application/json") // selects the response format
			w.refuse(r, writer, usual(codeWrongContentType), "the content type is not supported")
		case unary && r.ContentLength > MaxRequestBytes:
			// The response is the same even if this read fails.
			_, _ = io.CopyN(io.Discard, r.Body, discardedBytes)
			w.refuse(r, writer, usual(codeTooLarge), fmt.Sprintf("the request exceeds the limit of %d bytes", MaxRequestBytes))
		case !namesProcedure(mux, r):
			w.refuse(r, writer, unknownPath, "no such service")
		default:
			w.holds = true
			mux.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), statusKey{}, w)))
			if w.held != 0 {
				w.refuseHeld(r, writer)
			}
		}
	})
}

// namesProcedure reports whether the path is exactly /service/procedure for a known
// service. Other paths must not reach the mux, which would redirect them.
func namesProcedure(mux *http.ServeMux, r *http.Request) bool {
	service, procedure, ok := strings.Cut(strings.TrimPrefix(r.URL.EscapedPath(), "/"), "/")
	_, pattern := mux.Handler(r)
	return ok && procedure != "" && !strings.Contains(procedure, "/") && (pattern == r.URL.Path || pattern == "/"+service+"/")
}

// Effects returns an interceptor that ensures every error has an effect. A request
// that could not be read was not applied. A handler error without a detail gets the
// effect unknown, and its text is not sent to the caller.
func Effects() connect.ServerInterceptor {
	return func(next connect.ServerFunc) connect.ServerFunc {
		return func(ctx context.Context, spec connect.Spec, stream connect.ServerStream) error {
			markStarted(ctx)
			return withEffect(next(ctx, spec, readStream{stream, ctx}))
		}
	}
}

func withEffect(err error) error {
	var failure *connect.Error
	switch {
	case err == nil:
		return nil
	case !errors.As(err, &failure) || failure.IsRemote():
		// The error is either not an RPC error, or was returned by another server that
		// the handler called. The effect in a remote error describes that inner call,
		// not our caller's request, so it must not be passed on.
		return internal(err)
	case findDetail(err) != nil:
		return err
	case failure.Code() == connect.CodeUnimplemented:
		return unknownProcedure()
	default:
		return internal(err)
	}
}

func unknownProcedure() error {
	return Refuse(codeUnknownProcedure, "this node does not serve the procedure")
}

// readStream converts errors from reading a request into API errors.
type readStream struct {
	connect.ServerStream

	ctx context.Context //nolint:containedctx // the stream lives only as long as the call
}

func (s readStream) Receive(message any) error {
	err := s.ServerStream.Receive(message)
	if err == nil || errors.Is(err, io.EOF) {
		return err
	}
	refusal := unreadable(err)
	setErrorCode(s.ctx, DetailOf(refusal).GetCode())
	return refusal
}

func unreadable(err error) error {
	status := connect.CodeOf(err)
	var bad *malformed
	var notPacked flate.CorruptInputError
	switch {
	case errors.Is(err, gzip.ErrHeader), errors.Is(err, gzip.ErrChecksum), errors.As(err, &notPacked):
		return RefuseWithHint(codeMalformed, "Compress the body with gzip, or omit the Content-Encoding header.", "the body is not valid gzip")
	case errors.As(err, &bad):
		return Refuse(bad.code, "%w", bad)
	case status == connect.CodeResourceExhausted:
		return Refuse(codeTooLarge, "the request exceeds this node's size limit")
	default:
		code := usual("unreadable_request")
		code.Status = status // keeps the distinction between cancellation and timeout
		return code.Errorf("the request was not received completely")
	}
}
