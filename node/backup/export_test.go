package backup

import "context"

// PutHead stores a group's head in format 1.
func (w *Writer) PutHead(ctx context.Context, group uint32, h Head) error {
	return putSigned(ctx, w.Store, w.cfg.SigningKey, w.HeadName(group), h)
}
