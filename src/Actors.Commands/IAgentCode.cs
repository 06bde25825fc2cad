using Actors.Commands.CommandLine;
using Actors.Commands.Terminal;
using Actors.Commands.Upgrades;
using Actors.Setup;

namespace Actors.Commands;

/// <summary>
/// What commands need of the server, the client or ASP.NET. The native <c>pbm</c> lacks it, and runs the command again in the managed program.
/// So a command asks for it before it reads its input, prints or changes anything.
/// </summary>
internal interface IAgentCode
{
    /// <param name="name">That of an entry of the catalogue without a factory.</param>
    Command MakeCommand(string name);

    /// <summary>Exports the traces of this process until the result is disposed; null: the variables ask for none.</summary>
    /// <exception cref="UsageException">A variable is invalid.</exception>
    IDisposable? ExportTraces(IReadOnlyDictionary<string, string> variables);

    /// <exception cref="CommandFailedException">A file is invalid.</exception>
    SiteSettings ReadSiteSettings(IReadOnlyList<string> paths, CliContext cli);

    /// <exception cref="IOException">The bucket cannot take backups.</exception>
    Task CheckBucketAsync(string target, BucketAccess access, CancellationToken cancellation);

    /// <exception cref="UsageException">A file is missing.</exception>
    ConfigFindings ExamineSettings(IReadOnlyList<string> paths, CliContext cli);
}

/// <summary>A command of the native <c>pbm</c> needs <see cref="IAgentCode"/>.</summary>
internal sealed class AgentCodeMissingException : Exception;
