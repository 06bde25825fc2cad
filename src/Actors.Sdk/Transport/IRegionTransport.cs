namespace Actors.Sdk.Transport;

/// <summary>Carries messages to a region.</summary>
internal interface IRegionTransport
{
    /// <summary>Sends a request once.</summary>
    /// <param name="request">A command or query.</param>
    /// <param name="isRepeated">An earlier attempt was not answered or refused as unavailable: another server may do better.</param>
    /// <param name="cancellationToken">Nobody waits for the answer any more.</param>
    /// <returns>The answer. Problems of the connection are answered with a refusal as unavailable.</returns>
    Task<object> AskAsync(object request, bool isRepeated, CancellationToken cancellationToken);
}

/// <summary>A transport with an actor system of its own.</summary>
internal interface IAkkaTransport : IRegionTransport, IAsyncDisposable
{
    bool IsEncrypted { get; }
}
