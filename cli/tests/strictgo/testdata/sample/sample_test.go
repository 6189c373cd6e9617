package sample

import (
	"os"
	"testing"

	"lanjobs/task/system/systemtest/tier"
)

func TestPasses(t *testing.T) { t.Log("chatter") }

func TestFails(t *testing.T) { t.Error("wrong sum") }

func TestSkips(t *testing.T) { t.SkipNow() }

func TestShells(t *testing.T) {
	t.Run("sh", func(t *testing.T) {})
	t.Run("zsh", func(t *testing.T) { t.Skip("needs zsh") })
}

func TestSeeds(t *testing.T) { t.Log(tier.Seeds(t, 8), "seeds") }

func TestCrashes(t *testing.T) {
	t.Log("last words")
	os.Exit(3)
}
