package identity

// ReadAccessList exposes the parser of Windows access lists to tests.
var ReadAccessList = sharedWith
