//go:build !linux

package transport

// linuxUDP is empty on other systems, where an unconnected socket cannot receive ICMP
// errors without disturbing quic-go.
type linuxUDP struct{}

func (c *tolerantUDP) watchRefusals() error { return nil }

func (c *tolerantUDP) pendingICMP(error) bool { return false }
