// Package gpus finds the GPUs of this machine, and keeps those that its owner offers to jobs.
//
// It asks nvidia-smi for NVIDIA's GPUs, reads the kernel's KFD topology for AMD's, and knows that Apple silicon has one. It loads no
// vendor's library, and must not know who uses the GPUs: the ledger books them (fsm/gpus.go).
//
// # When something fails
//
//	nvidia-smi hangs, fails or prints nonsense   no NVIDIA GPU is offered; Found.Notes says why, and the Finder looks again in a minute
//	nvidia-smi is slow                           the node starts without its GPUs, and the Finder asks again at once, with more patience
//	nvidia-smi cannot even be killed             no second one is started until it has ended
//	a GPU fails after it was found              it stays on offer until the node restarts; its tasks fail and go elsewhere
package gpus
