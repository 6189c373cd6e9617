package access

import (
	"context"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/commands/upgrade"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
)

// installToken is the output of lanjobs token create --install.
type installToken struct {
	apitype.TokenView
	Install apitype.InstallView `json:"install"`
}

// createInstallToken creates a join token, and prints the lines that install lanjobs on a new machine and join with it.
func createInstallToken(ctx context.Context, c *command.Call, cluster *apitype.ClusterView, body apitype.TokenBody) (err error) {
	var offer apitype.InstallBody
	if len(c.Args) > 0 {
		if offer.Programs, err = upgrade.Supply(ctx, c, c.Args, cluster); err != nil {
			return err
		}
	}
	token, err := c.API.Write(ctx, apitype.CreateToken.With(body))
	if err != nil {
		return err
	}
	lines, err := c.API.Write(ctx, apitype.OfferInstall.At(token.ID).With(offer))
	if err != nil {
		_, _ = c.API.Write(ctx, apitype.RevokeToken.At(token.ID)) // nobody has seen the token, so it is harmless if it stays
		return err
	}
	t := &installToken{TokenView: *token, Install: *lines}
	t.Install.Sh += " " + t.Token
	t.Install.PowerShell += " " + t.Token
	if c.Screen.ForPrograms() || c.Screen.Format == "name" && !c.Screen.Quiet {
		return c.Screen.Show(screen.Answer{Value: t, Names: []string{t.ID}})
	}
	c.Report.Note("On a new Linux machine or Mac, paste:\n")
	if err := c.Screen.Write(t.Install.Sh + "\n"); err != nil || c.Screen.Quiet {
		return err
	}
	c.Report.Note("\nOn Windows, in PowerShell:\n")
	if err := c.Screen.Write(t.Install.PowerShell + "\n"); err != nil {
		return err
	}
	more := ""
	if len(c.Args) == 0 {
		more = " For other systems: " + paste.Command("make dist") + "   and then: " + paste.Command("lanjobs token create --install dist/")
	}
	c.Report.Note("\n%s has lanjobs for %s, and must be awake.%s", t.Install.Member, strings.Join(t.Install.Systems, ", "), more)
	c.Report.Detail("Flags of %s, such as --node-name NAME, go at the end of a line.", paste.Command("lanjobs join"))
	sayValidity(c, &t.TokenView, "machine")
	return nil
}
