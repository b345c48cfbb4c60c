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

// statusWriter answers errors with the status that people's HTTP libraries expect.
type statusWriter struct {
	http.ResponseWriter

	// code is that of the error the call ends with, where httpStatus has it.
	code string
	// holds is true until the call has begun: what the RPC library answers by itself
	// before says no effect. held is the status of such an answer and said its body.
	holds bool
	held  int
	said  bytes.Buffer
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
		return w.said.Write(p)
	}
	return w.ResponseWriter.Write(p)
}

// refuseHeld says in our words what the library refused: the content type of another kind
// of call, or a header that it could not read.
func (w *statusWriter) refuseHeld(r *http.Request, writer *connecthttp.ErrorWriter) {
	var said struct{ Code, Message string }
	if err := json.Unmarshal(w.said.Bytes(), &said); err != nil {
		said.Message = http.StatusText(w.held)
	}
	var code Code
	switch {
	case w.held == http.StatusUnsupportedMediaType:
		code, said.Message = usual(codeWrongContentType), "the content type is not one of this procedure"
	case w.held == http.StatusNotFound:
		code = unknownPath
	case said.Code == connect.CodeUnimplemented.String():
		code = usual("wrong_content_encoding")
	default:
		code = usual(codeMalformed)
		code.Hint = "Correct the header, or leave it out."
	}
	w.holds, w.held = false, 0
	r.Header.Set("Content-Type", "application/json") // the answer's form
	w.refuse(r, writer, code, said.Message)
}

// refuse answers a request that reaches no handler.
func (w *statusWriter) refuse(r *http.Request, writer *connecthttp.ErrorWriter, code Code, text string) {
	w.code = code.Name
	// The caller is gone if this cannot be written.
	_ = writer.Write(w, r, code.Errorf("%s", text))
}

// Flush sends what a streaming call has written.
func (w *statusWriter) Flush() {
	if w.held != 0 {
		return
	}
	// A writer that cannot flush has nothing to keep back.
	_ = http.NewResponseController(w.ResponseWriter).Flush()
}

// Unwrap lets an [http.ResponseController] find the connection.
func (w *statusWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

type statusKey struct{}

// begins tells the call's HTTP answer, if it has one, that from here on it is ours.
func begins(ctx context.Context) {
	if w, ok := ctx.Value(statusKey{}).(*statusWriter); ok {
		w.holds = false
	}
}

// endsWith tells the call's HTTP answer, if it has one, which error it is.
func endsWith(ctx context.Context, code string) {
	if w, ok := ctx.Value(statusKey{}).(*statusWriter); ok {
		w.code = code
	}
}

// unaryTypes carry one message in the body as it is.
var unaryTypes = map[string]bool{"application/json": true, "application/proto": true}

// carriesCall says whether the content type is one of an RPC, and whether the body
// is a single message. A form, which is what curl sends by default, is none.
func carriesCall(contentType string) (call, unary bool) {
	media, _, err := mime.ParseMediaType(contentType)
	if err != nil {
		return false, false
	}
	stream := strings.HasPrefix(media, "application/grpc") || strings.HasPrefix(media, "application/connect+")
	return stream || unaryTypes[media], unaryTypes[media]
}
