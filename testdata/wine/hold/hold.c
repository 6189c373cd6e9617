// hold FILE MARK has FILE to itself, as Explorer does while it copies. It creates MARK once it has the file, and ends when MARK is gone.
#include <windows.h>

int main(int argc, char **argv) {
	if (argc != 3 || CreateFileA(argv[1], GENERIC_READ | GENERIC_WRITE, 0, NULL, OPEN_EXISTING, 0, NULL) == INVALID_HANDLE_VALUE) {
		return 1;
	}
	CloseHandle(CreateFileA(argv[2], GENERIC_WRITE, 0, NULL, CREATE_NEW, 0, NULL));
	while (GetFileAttributesA(argv[2]) != INVALID_FILE_ATTRIBUTES) {
		Sleep(20);
	}
	return 0;
}
