// Package form reads a job file that is posted together with its files, as multipart/form-data. The files go to the disk as they arrive, and
// enter the file store only if the job file is valid. The job file sees only these files, never those of this machine.
package form
