// Command packaging turns built programs into what a person installs: an archive for each system, deb and rpm packages, and their checksums.
// make dist runs it. It is not a part of lanjobs.
//
// lanjobs upgrade reads the result, so these names stay as they are:
//
//	lanjobs_VERSION_OS_ARCH.tar.gz   with the program lanjobs at its top; for Windows .zip and lanjobs.exe
//	SHA256SUMS                       in the format of sha256sum
//
// nfpm writes the packages from the folder linux, which also has the scripts that they run. If any step fails, the files of the previous run
// stay as they are.
package main
