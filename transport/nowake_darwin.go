package transport

import "syscall"

// soNoWakeFromSleep is SO_NOWAKEFROMSLEEP of xnu's sys/socket_private.h. It needs no privilege, and accepted connections inherit it.
const soNoWakeFromSleep = 0x10000

func setNoWake(fd uintptr) error {
	return syscall.SetsockoptInt(int(fd), syscall.SOL_SOCKET, soNoWakeFromSleep, 1)
}
