package transport

import "lanjobs/task/format/apitype"

// MethodStorage asks a member what it stores.
const MethodStorage Method = "storage"

// StorageRequest is the request of MethodStorage.
type StorageRequest struct{}

// StorageReply lists what a machine stores, by kind.
type StorageReply struct{ Kinds []apitype.StoredKind }
