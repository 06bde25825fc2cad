using Actors.Testing.Tiers;

[assembly: Needs(Need.Root, Need.Programs, Need.Builds)]
