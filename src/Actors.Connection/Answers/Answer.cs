using System.Text.Json;

namespace Actors.Connection.Answers;

/// <param name="Index">X-Nomad-Index: the state it was read from; 0 when the answer has none.</param>
public readonly record struct Answer(JsonElement Body, ulong Index)
{
    /// <summary>Where the next page of a list begins; "": this was the last.</summary>
    public string NextPage { get; init; } = "";

    /// <summary>The type of a message that <c>/v1/message</c> answered with, or null.</summary>
    public string? MessageType { get; init; }

    public T As<T>() where T : ApiObject, new() => new() { Json = Body, StateIndex = Index };

    public ApiList<T> AsList<T>() where T : ApiObject, new() => new(Body) { StateIndex = Index, NextPage = NextPage };

    public ApiMap<T> AsMap<T>() where T : ApiObject, new() => new(Body, value => new T { Json = value });
}
