package connlimit

// Error is the name of the limit that has refused a connection.
type Error string

// The limits are named after their keys in node.yaml.
const (
	Unnamed           Error = ""
	Streams           Error = "stream_connections"
	StreamsPerAddress       = Streams + perAddress
	HTTP              Error = "http_connections"
	HTTPPerAddress          = HTTP + perAddress

	perAddress = "_per_address"
)

// Named lists the limits. A limit's position identifies it on the wire.
func Named() []Error { return []Error{Streams, StreamsPerAddress, HTTP, HTTPPerAddress} }

// Evicted is the reason with which a server closes a standby. Clients compare it.
const Evicted = "a new connection has replaced this standby"

// Error returns the reason with which a server closes a refused connection. Clients compare it.
func (e Error) Error() string {
	if e == Unnamed {
		return "too many connections"
	}
	return "too many connections: the node has reached traffic." + string(e)
}

// Busy marks an error after which a client waits, instead of trying another protocol.
func (Error) Busy() {}
