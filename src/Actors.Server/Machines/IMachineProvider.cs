using Actors.Operations.Capacity;

namespace Actors.Server.Machines;

/// <summary>Creates and deletes the machines of a pool. Its methods throw <see cref="MachineException"/>.</summary>
internal interface IMachineProvider
{
    /// <returns>Null: the provider has no limits of its own.</returns>
    Task<MachineGroup?> DescribeAsync(CancellationToken cancellationToken) => Task.FromResult<MachineGroup?>(null);

    /// <summary>May be called several times for the same change.</summary>
    Task ApplyAsync(MachineChange change, CancellationToken cancellationToken);
}

internal sealed class MachineException(string message) : Exception(message);
