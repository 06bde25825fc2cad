namespace Actors.Connection.Operations;

/// <summary>
/// The operations on one kind of object. A <c>jobNamespace</c> of null means the namespace of the client.
/// A method that begins with <c>Find</c> returns null if the object does not exist. Other errors are an <see cref="Answers.ApiException"/>.
/// </summary>
public abstract class ApiArea(RegionClient client)
{
    private protected RegionClient Client => client;

    private protected ApiRequest Get(Route route) => new(client, HttpMethod.Get, route.ToString());

    private protected ApiRequest Put(Route route) => new ApiRequest(client, HttpMethod.Put, route.ToString()).Body(ReadOnlyMemory<byte>.Empty);

    private protected ApiRequest Post(Route route) => new(client, HttpMethod.Post, route.ToString());

    private protected ApiRequest Delete(Route route) => new(client, HttpMethod.Delete, route.ToString());
}
