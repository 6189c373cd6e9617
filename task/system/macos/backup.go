package macos

import "encoding/binary"

// excludeAttribute is the extended attribute that tmutil addexclusion gives a folder. Time Machine skips the folder wherever it is moved.
const excludeAttribute = "com.apple.metadata:com_apple_backup_excludeItem"

// excludeValue returns the value of that attribute: a binary property list of one string.
func excludeValue() []byte {
	const header, text = "bplist00", "com.apple.backupd"
	list := append([]byte(header), 0x5f, 0x10, byte(len(text))) // an ASCII string, whose length follows in one byte
	list = append(list, text...)
	table := len(list)
	list = append(list, byte(len(header)))        // the table has the offset of the string
	list = append(list, 0, 0, 0, 0, 0, 0, 1, 1)   // the trailer: offsets and references have one byte
	list = binary.BigEndian.AppendUint64(list, 1) // the number of objects
	list = binary.BigEndian.AppendUint64(list, 0) // the index of the top object
	return binary.BigEndian.AppendUint64(list, uint64(table))
}

// ExcludeFromBackup tells Time Machine to skip a folder, or the one that a link leads to. On other systems it does nothing.
func ExcludeFromBackup(dir string) error { return setAttribute(dir, excludeAttribute, excludeValue()) }
