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

// MaxRequestBytes bounds a request message, before and after decompression.
// The largest honest request is well below 1 KiB.
const MaxRequestBytes = 64 << 10

// discardedBytes is how much of a request that is too large is read and thrown
// away, so that its sender reads the answer and not a broken connection.
const discardedBytes = 16 << 20

const (
	codeTooLarge         = "request_too_large"
	codeMalformed        = "malformed_request"
	codeWrongContentType = "wrong_content_type"
	codeUnknownProcedure = "unknown_procedure"
)

// Handler serves the registered procedures of server over Connect, gRPC and
// gRPC-Web with strict codecs and bounded requests, and answers everything
// else with an error as well. Build the server with [Effects] as its first
// interceptor; Handler takes over its unknown handler. Later options win.
func Handler(server *connect.Server, options ...connecthttp.Option) http.Handler {
	options = append([]connecthttp.Option{
		connecthttp.WithCodecs(StrictCodecs()...),
		connecthttp.WithReadMaxBytes(MaxRequestBytes),
	}, options...)
	server.SetUnknownHandler(func(ctx context.Context, _ connect.Spec, _ connect.ServerStream) error {
		begins(ctx)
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
			w.refuse(r, writer, usual("wrong_method"), "procedures are called with POST")
		case !call:
			r.Header.Set("Content-Type", "application/json") // the answer's form
			w.refuse(r, writer, usual(codeWrongContentType), "the content type is not one of an RPC")
		case unary && r.ContentLength > MaxRequestBytes:
			// The answer is the same whether or not all of it arrives.
			_, _ = io.CopyN(io.Discard, r.Body, discardedBytes)
			w.refuse(r, writer, usual(codeTooLarge), fmt.Sprintf("a request has at most %d bytes", MaxRequestBytes))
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

// namesProcedure says whether the path is that of a procedure of a known service. Others
// are not corrected: a mux would redirect them.
func namesProcedure(mux *http.ServeMux, r *http.Request) bool {
	service, procedure, ok := strings.Cut(strings.TrimPrefix(r.URL.EscapedPath(), "/"), "/")
	_, pattern := mux.Handler(r)
	return ok && procedure != "" && !strings.Contains(procedure, "/") && (pattern == r.URL.Path || pattern == "/"+service+"/")
}

// Effects gives every error its effect. A request that could not be read was
// not applied; an error a handler returned without a detail is of unknown
// effect, and its text stays on this side of the wire.
func Effects() connect.ServerInterceptor {
	return func(next connect.ServerFunc) connect.ServerFunc {
		return func(ctx context.Context, spec connect.Spec, stream connect.ServerStream) error {
			begins(ctx)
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
		// What a peer said to us is not ours to say to the caller.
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

// readStream refuses what the transport could not read as a request.
type readStream struct {
	connect.ServerStream

	ctx context.Context //nolint:containedctx // the call's own, as long as its stream
}

func (s readStream) Receive(message any) error {
	err := s.ServerStream.Receive(message)
	if err == nil || errors.Is(err, io.EOF) {
		return err
	}
	refusal := unreadable(err)
	endsWith(s.ctx, DetailOf(refusal).GetCode())
	return refusal
}

func unreadable(err error) error {
	status := connect.CodeOf(err)
	var bad *malformed
	var notPacked flate.CorruptInputError
	switch {
	case errors.Is(err, gzip.ErrHeader), errors.Is(err, gzip.ErrChecksum), errors.As(err, &notPacked):
		return RefuseWithHint(codeMalformed, "Pack the body with gzip, or leave out the header Content-Encoding.", "the body is not what gzip makes")
	case errors.As(err, &bad):
		return Refuse(bad.code, "%w", bad)
	case status == connect.CodeResourceExhausted:
		return Refuse(codeTooLarge, "the request is larger than this node reads")
	default:
		code := usual("unreadable_request")
		code.Status = status // the library knows whether the caller left or its time was up
		return code.Errorf("the request did not arrive whole")
	}
}
