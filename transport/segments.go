package transport

// MaxSegment is the most data that a TCP packet between members carries on Linux. With its headers, the packet fits into the 1,280 bytes that
// IPv6 and nearly every VPN pass.
const MaxSegment = 1200
