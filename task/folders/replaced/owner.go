package replaced

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strconv"
	"strings"
)

// notesDir is the folder that has the notes. That of a day has one note for each of its files: ID.SIZE.OWNER.
const notesDir = ".lanjobs-notes"

// originalsNote says that the user has been told that the store keeps originals.
const originalsNote = notesDir + "/originals"

// Owner says who may let a kept file expire. It consists of letters, digits and dashes.
type Owner string

const (
	// Unknown is the owner of a file without a note. 0.7.0 wrote none.
	Unknown Owner = ""
	// User is the owner of a file that stays until a person deletes it.
	User Owner = "user"
)

// File is a kept file.
type File struct {
	Day   string // the name of its folder
	Name  string // the path that it had, with slashes
	Size  int64
	Owner Owner
}

func (f File) path() string { return path.Join(f.Day, f.Name) }

func (f File) note() string {
	return path.Join(f.Day, notesDir, fmt.Sprintf("%s.%d.%s", idOf(f.Name), f.Size, f.Owner))
}

// idOf returns what stands for a text in a note. A path could be too long, and would show the names in a private folder.
func idOf(text string) string {
	sum := sha256.Sum256([]byte(text))
	return fmt.Sprintf("%x", sum[:8])
}

func (s *store) addNote(note string) error {
	if err := s.makeDir(path.Dir(note), "."); err != nil {
		return err
	}
	err := s.Mkdir(note, 0o777)
	if errors.Is(err, fs.ErrExist) {
		return nil
	}
	return err
}

// ownerNote is what a note says about a file.
type ownerNote struct {
	size  int64
	owner Owner
}

// ownerNotes has the notes of a day, by the id of a name.
type ownerNotes map[string][]ownerNote

func (s *store) ownerNotes(day string) (ownerNotes, error) {
	entries, err := fs.ReadDir(s.FS(), path.Join(day, notesDir))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	notes := ownerNotes{}
	for _, e := range entries {
		id, rest, _ := strings.Cut(e.Name(), ".")
		digits, owner, _ := strings.Cut(rest, ".")
		size, err := strconv.ParseInt(digits, 10, 64)
		if err == nil {
			notes[id] = append(notes[id], ownerNote{size, Owner(owner)})
		}
	}
	return notes, err
}

// ownerOf returns the owner of a file. A note may be that of an earlier file which somebody has taken out. If the notes do not fit the file
// or disagree, it is the user's.
func (all ownerNotes) ownerOf(name string, size int64) Owner {
	notes := all[idOf(name)]
	if len(notes) == 0 {
		return Unknown
	}
	var fitting []Owner
	for _, note := range notes {
		if note.size == size {
			fitting = append(fitting, note.owner)
		}
	}
	if len(fitting) != 1 {
		return User
	}
	return fitting[0]
}
