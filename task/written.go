package task

// MaxWrittenBytes bounds what a stage with KeepsWritten keeps. Once its tasks have left so much, it takes no files of a further task. So
// one large model is kept, but not the scratch files of a thousand tasks.
const MaxWrittenBytes = 10e9

// WrittenNotKept is the kind of Warning with which a worker says that it has not kept all that a task has written. Its name is the reason.
// That may name a file, so only operators see it. It is shown as a note, because right jobs have scratch files.
const WrittenNotKept WarningKind = "written-not-kept"
