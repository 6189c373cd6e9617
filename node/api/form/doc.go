// Package form reads a job file that is posted together with its files and values, as multipart/form-data or JSON. The files go to the
// disk as they arrive, and enter the file store only if the job file is valid. The job file sees only these files and those of the earlier
// job that it follows, never those of this machine.
package form
