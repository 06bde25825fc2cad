using Actors.Testing.Tiers;

[assembly: Needs(Need.Programs, Need.Builds, Need.Night)]
