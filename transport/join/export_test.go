package join

// UnreachedText exports unreachedText for tests.
var UnreachedText = unreachedText
