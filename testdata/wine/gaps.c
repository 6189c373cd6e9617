/* Two calls that Go's library needs and Debian's wine lacks. This file is part of bcryptprimitives.dll, which every Go program loads first. */
#define INCL_WINSOCK_API_TYPEDEFS 1
#include <winsock2.h>
#include <string.h>

#define UDP_NETRESET _WSAIOW(IOC_VENDOR, 15)

static LPFN_WSAIOCTL real_ioctl;

/* Go sets this option on every UDP socket, and gives up if that fails. */
static int WSAAPI tolerant_ioctl(SOCKET s, DWORD code, LPVOID in, DWORD in_size, LPVOID out, DWORD out_size, LPDWORD returned,
	LPWSAOVERLAPPED overlapped, LPWSAOVERLAPPED_COMPLETION_ROUTINE done) {
	return code == UDP_NETRESET ? 0 : real_ioctl(s, code, in, in_size, out, out_size, returned, overlapped, done);
}

#define NOT_IMPLEMENTED 0xC0000002
#define NOT_SUPPORTED 0xC00000BB

static ULONG(NTAPI *real_set_information)(HANDLE, PVOID, PVOID, ULONG, int);

/* Go removes a file in the old way if the new way is "not supported", but wine says "not implemented". */
static ULONG NTAPI set_information(HANDLE file, PVOID status, PVOID information, ULONG size, int kind) {
	ULONG result = real_set_information(file, status, information, size, kind);
	return result == NOT_IMPLEMENTED ? NOT_SUPPORTED : result;
}

static FARPROC WINAPI find_function(HMODULE library, LPCSTR name) {
	FARPROC found = GetProcAddress(library, name);
	if (!found || IS_INTRESOURCE(name))
		return found;
	if (strcmp(name, "WSAIoctl") == 0) {
		real_ioctl = (void *)found;
		return (FARPROC)tolerant_ioctl;
	}
	if (strcmp(name, "NtSetInformationFile") == 0) {
		real_set_information = (void *)found;
		return (FARPROC)set_information;
	}
	return found;
}

/* Go looks up these calls with GetProcAddress, so replace that in the program's table of imports. */
BOOL WINAPI DllMain(HINSTANCE self, DWORD reason, LPVOID reserved) {
	if (reason != DLL_PROCESS_ATTACH)
		return TRUE;
	char *program = (char *)GetModuleHandleA(NULL);
	IMAGE_NT_HEADERS *headers = (IMAGE_NT_HEADERS *)(program + ((IMAGE_DOS_HEADER *)program)->e_lfanew);
	IMAGE_DATA_DIRECTORY table = headers->OptionalHeader.DataDirectory[IMAGE_DIRECTORY_ENTRY_IAT];
	void **imports = (void **)(program + table.VirtualAddress);
	for (DWORD i = 0, before; i < table.Size / sizeof *imports; i++)
		if (imports[i] == (void *)GetProcAddress && VirtualProtect(&imports[i], sizeof *imports, PAGE_READWRITE, &before))
			imports[i] = (void *)find_function;
	return TRUE;
}
