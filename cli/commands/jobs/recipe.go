package jobs

import (
	"context"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/jobwork/loader"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task/format/apitype"
	"lanjobs/task/spec/recipe"
	"lanjobs/task/text/paste"
)

// RecipeGroup returns the commands for recipes.
func RecipeGroup() *command.Command {
	return &command.Command{Name: "recipe", Short: "list and print the job files that are built in", Commands: []*command.Command{
		{Name: "ls", Short: "list the recipes", Takes: command.TakesOutput, Run: runRecipeLs,
			Long: `A recipe is a built-in job file.
  lanjobs run video holiday.mkv    transcode (encode, compress) with ffmpeg
  lanjobs run blender scene.blend  render an animation
  lanjobs run RECIPE --help        list the parameters of a recipe`},
		{Name: "show", Operands: "RECIPE", Min: 1, Max: 1, Short: "print the job file of a recipe", Run: runRecipeShow,
			Long: `A recipe is an ordinary job file. To change one, save it, edit it and run the file:
  lanjobs recipe show video > mine.yaml`},
	}}
}

func runRecipeLs(_ context.Context, c *command.Call) error {
	views := recipe.Views()
	list := apitype.List[apitype.RecipeView]{Kind: "RecipeList", Items: views}
	a := screen.Answer{Value: list, Table: screen.NewTable("RECIPE", "NEEDS", "DESCRIPTION"), Empty: "No recipes.",
		Foot: []string{"", "To list a recipe's parameters: " + paste.Command("lanjobs run RECIPE --help")}}
	for _, r := range views {
		a.Names = append(a.Names, r.Name)
		a.Table.Add(r.Name, strings.Join(loader.RequiredOperands(r.Params), " "), r.Description)
	}
	return c.Screen.Show(a)
}

func runRecipeShow(_ context.Context, c *command.Call) error {
	text, found := recipe.Text(c.Args[0])
	if !found {
		return recipe.NotFound(c.Args[0])
	}
	return c.Screen.Write(string(text))
}
