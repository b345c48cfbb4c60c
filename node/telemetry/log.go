package telemetry

import (
	"context"
	"io"
	"log"
	"log/slog"
	"strings"

	"go.opentelemetry.io/otel/trace"
)

// SetLogLevel changes the level of Log and of all loggers made from it.
func (t *Telemetry) SetLogLevel(level string) error { return t.level.UnmarshalText([]byte(level)) }

func (cfg Config) newLogger(out io.Writer, level slog.Leveler) *slog.Logger {
	handler := slog.NewJSONHandler(out, &slog.HandlerOptions{Level: level})
	return slog.New(tracedHandler{handler}).With("cluster", cfg.Cluster, "node", cfg.Node, "region", cfg.Region)
}

// tracedHandler adds the current trace and span IDs to each log record.
type tracedHandler struct{ slog.Handler }

func (h tracedHandler) Handle(ctx context.Context, record slog.Record) error {
	if span := trace.SpanContextFromContext(ctx); span.IsValid() {
		record.AddAttrs(slog.String("trace_id", span.TraceID().String()), slog.String("span_id", span.SpanID().String()))
	}
	return h.Handler.Handle(ctx, record) //nolint:wrapcheck // pass the wrapped handler's error through
}

func (h tracedHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return tracedHandler{h.Handler.WithAttrs(attrs)}
}

func (h tracedHandler) WithGroup(name string) slog.Handler {
	return tracedHandler{h.Handler.WithGroup(name)}
}

// levelTrace is the slog level for hclog's trace messages. It is below debug.
const levelTrace = slog.LevelDebug - 4

// levelWords maps the level prefixes that libraries write to a log.Logger to slog
// levels.
var levelWords = map[string]slog.Level{
	"[TRACE]": levelTrace, "[DEBUG]": slog.LevelDebug, "[INFO]": slog.LevelInfo,
	"[WARN]": slog.LevelWarn, "[WARNING]": slog.LevelWarn, "[ERR]": slog.LevelError, "[ERROR]": slog.LevelError,
}

// StdLog adapts logger for a library that needs a *log.Logger. A line that starts with
// a level in brackets is logged at that level, and any other line at info.
func StdLog(logger *slog.Logger, component string) *log.Logger {
	return log.New(lineWriter{logger.With("component", component)}, "", 0)
}

// lostProbe reports whether msg is one that memberlist logs after a single lost packet on a distant
// link. The metrics count suspicions, and the node itself logs a member that is declared dead.
func lostProbe(msg string) bool {
	return strings.HasPrefix(msg, "memberlist: Failed fallback TCP ping: timeout") ||
		strings.HasPrefix(msg, "memberlist: Failed to send ack: ") && strings.Contains(msg, "canceled by remote") || // the other side of that timeout
		strings.HasPrefix(msg, "memberlist: Suspect ") ||
		strings.HasPrefix(msg, "memberlist: Refuting a suspect message")
}

type lineWriter struct{ log *slog.Logger }

func (w lineWriter) Write(line []byte) (int, error) {
	text := strings.TrimSpace(string(line))
	level := slog.LevelInfo
	if word, rest, ok := strings.Cut(text, " "); ok {
		if named, known := levelWords[word]; known {
			level, text = named, strings.TrimSpace(rest)
		}
	}
	if lostProbe(text) {
		level = slog.LevelDebug
	}
	w.log.Log(context.Background(), level, text) //nolint:sloglint // the library chose the text
	return len(line), nil
}
