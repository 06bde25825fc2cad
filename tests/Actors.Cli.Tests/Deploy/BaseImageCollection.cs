namespace Actors.Cli.Tests.Deploy;

[CollectionDefinition(BaseImage.Collection)]
public sealed class BaseImageCollection : ICollectionFixture<BaseImage>;
