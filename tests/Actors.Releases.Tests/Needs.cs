using Actors.Testing.Tiers;

[assembly: Needs(Need.Programs)]
