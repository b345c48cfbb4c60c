package api

import (
	"bytes"
	"context"
	"encoding/json"
	"mime"
	"net/http"
	"strings"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"
)

// statusWriter sends errors with the HTTP status that ordinary HTTP clients expect.
type statusWriter struct {
	http.ResponseWriter

	// code is the call's error code, which is looked up in httpStatus.
	code string
	// holds is true until the call reaches our handlers. Errors that the Connect
	// library writes before then do not say whether the request was applied, so they
	// are buffered and later rewritten as API errors. held is the HTTP status of the
	// buffered response, and body is its body.
	holds bool
	held  int
	body  bytes.Buffer
}

func (w *statusWriter) WriteHeader(status int) {
	if w.holds && status >= http.StatusMultipleChoices {
		w.held = status
		return
	}
	if better := httpStatus[w.code]; better != 0 && status >= http.StatusBadRequest {
		status = better
	}
	if status == http.StatusUnauthorized {
		w.Header().Set("Www-Authenticate", "Bearer")
	}
	w.ResponseWriter.WriteHeader(status)
}

func (w *statusWriter) Write(p []byte) (int, error) {
	if w.held != 0 {
		return w.body.Write(p)
	}
	return w.ResponseWriter.Write(p)
}

// refuseHeld sends an API error in place of the error response that the Connect
// library wrote into w's buffer. The usual causes are an invalid header, or a content
// type that does not suit the procedure.
func (w *statusWriter) refuseHeld(r *http.Request, writer *connecthttp.ErrorWriter) {
	var original struct{ Code, Message string }
	if err := json.Unmarshal(w.body.Bytes(), &original); err != nil {
		original.Message = http.StatusText(w.held)
	}
	var code Code
	switch {
	case w.held == http.StatusUnsupportedMediaType:
		code, original.Message = usual(codeWrongContentType), "this procedure does not support the content type"
	case w.held == http.StatusNotFound:
		code = unknownPath
	case original.Code == connect.CodeUnimplemented.String():
		code = usual("wrong_content_encoding")
	case original.Code == connect.CodeDeadlineExceeded.String():
		code, original.Message = usual("unreadable_request"), "the request's timeout ended before the node could read it"
		code.Status = connect.CodeDeadlineExceeded
	default:
		code = usual(codeMalformed)
		code.Hint = "Correct the header, or leave it out."
	}
	w.holds, w.held = false, 0
	r.Header.Set("Content-Type", "application/json") // selects the response format
	w.refuse(r, writer, code, original.Message)
}

// refuse writes the error for a request that does not reach a handler.
func (w *statusWriter) refuse(r *http.Request, writer *connecthttp.ErrorWriter, code Code, text string) {
	w.code = code.Name
	// A write error means that the caller has disconnected.
	_ = writer.Write(w, r, code.Errorf("%s", text))
}

// Flush sends what a streaming call has written.
func (w *statusWriter) Flush() {
	if w.held != 0 {
		return
	}
	// A writer that does not support flushing has nothing buffered.
	_ = http.NewResponseController(w.ResponseWriter).Flush()
}

// Unwrap lets an [http.ResponseController] find the connection.
func (w *statusWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

type statusKey struct{}

// markStarted records that the call has reached our handlers, so its errors need no
// rewriting. It does nothing for calls that did not arrive over HTTP.
func markStarted(ctx context.Context) {
	if w, ok := ctx.Value(statusKey{}).(*statusWriter); ok {
		w.holds = false
	}
}

// setErrorCode records the call's error code for choosing the HTTP status. It does
// nothing for calls that did not arrive over HTTP.
func setErrorCode(ctx context.Context, code string) {
	if w, ok := ctx.Value(statusKey{}).(*statusWriter); ok {
		w.code = code
	}
}

// unaryTypes are the content types whose body is a single unframed message.
var unaryTypes = map[string]bool{"application/json": true, "application/proto": true}

// carriesCall reports whether contentType is an RPC content type, and whether the body
// is a single message. Form encoding, which curl sends by default, is not an RPC
// content type.
func carriesCall(contentType string) (call, unary bool) {
	media, _, err := mime.ParseMediaType(contentType)
	if err != nil {
		return false, false
	}
	stream := strings.HasPrefix(media, "application/grpc") || strings.HasPrefix(media, "application/connect+")
	return stream || unaryTypes[media], unaryTypes[media]
}

// HTTPStatus returns the HTTP status of a unary JSON call that fails with c.
func (c Code) HTTPStatus() int {
	probe := &statusProbe{}
	request := &http.Request{Method: http.MethodPost, Header: http.Header{"Content-Type": {"application/json"}}}
	(&statusWriter{ResponseWriter: probe}).refuse(request, connecthttp.NewErrorWriter(), c, "")
	return probe.status
}

// statusProbe is a response writer that keeps only the status.
type statusProbe struct{ status int }

func (*statusProbe) Header() http.Header         { return http.Header{} }
func (*statusProbe) Write(p []byte) (int, error) { return len(p), nil }
func (p *statusProbe) WriteHeader(status int)    { p.status = status }
