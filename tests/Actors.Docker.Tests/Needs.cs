using Actors.Testing.Tiers;

[assembly: Needs(Need.Root, Need.Engine, Need.Programs)]
