using System.Net.Http.Headers;

namespace Actors.Client;

internal static class UserAgent
{
    /// <summary>Some servers, such as GitHub's, refuse requests without this header.</summary>
    public static ProductInfoHeaderValue Value { get; } = new("Actors", typeof(UserAgent).Assembly.GetName().Version?.ToString(2));
}
