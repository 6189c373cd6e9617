// Package podmantest gives a test a real podman with a storage folder, settings and an image of its own. It asks no registry.
package podmantest
