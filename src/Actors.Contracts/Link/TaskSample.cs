using System.Runtime.InteropServices;

namespace Actors.Contracts.Link;

/// <summary>What one task uses. Samples travel as they lie in memory, so a server needs no object for each of them. Never change the fields.</summary>
/// <param name="Allocation">The ID of the task's allocation.</param>
/// <param name="NameIndex">The position of the task's name in the report.</param>
/// <param name="CpuPercent">Percent of one core.</param>
/// <param name="MemoryMb">Memory without the page cache.</param>
[StructLayout(LayoutKind.Sequential, Pack = 4)]
public readonly record struct TaskSample(Guid Allocation, int NameIndex, float CpuPercent, float MemoryMb);
