package links

import "fmt"

// BreakForwarder makes a node's proxy address behave like a failed load balancer.
// Nobody can reach the node at that address, but the node can still call other nodes
// and receive their responses. If refuse is true, the port is closed. Otherwise
// packets are dropped silently.
func (l *Links) BreakForwarder(node string, refuse bool) error {
	if err := l.setBroken(node, true); err != nil || !refuse {
		return err
	}
	return l.closeFront(node, false)
}

// RestoreForwarder undoes BreakForwarder.
func (l *Links) RestoreForwarder(node string) error {
	if err := l.setBroken(node, false); err != nil {
		return err
	}
	return l.Open(node)
}

func (l *Links) setBroken(node string, broken bool) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	f := l.fronts[node]
	if f == nil {
		return fmt.Errorf("node %s has no forwarder", node)
	}
	f.broken.Store(broken)
	return nil
}
