package leader

import (
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/edgereel/edgereel/wallet"
)

// maxFieldBytes limits each string in a request, to keep oversized strings out of the
// Raft log. The ledger has tighter limits for each field, but checks them only when it
// applies an operation, after the voters have written the operation to disk.
const maxFieldBytes = 1024

// checkFieldSizes returns a refusal if a string in the request is too long to be proposed.
func checkFieldSizes(request proto.Message) (err error) {
	if proto.Size(request) <= maxFieldBytes {
		return nil
	}
	request.ProtoReflect().Range(func(field protoreflect.FieldDescriptor, value protoreflect.Value) bool {
		switch v := value.Interface().(type) {
		case string:
			if len(v) > maxFieldBytes {
				err = refuse(wallet.CodeInvalid, "%s is too long: it has %d bytes", field.Name(), len(v))
			}
		case protoreflect.Message:
			err = checkFieldSizes(v.Interface())
		}
		return err == nil
	})
	return err
}
