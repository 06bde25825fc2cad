using System.Runtime.InteropServices;
using Actors.Client.Artifacts;
using Actors.Contracts.Jobs;
using Actors.Machine;

namespace Actors.Client.Tasks.Hooks;

/// <summary>Gives a container the program <see cref="NodeTools.Pause"/>. It needs no library, so it runs in every image.</summary>
internal sealed class PauseHook : ITaskHook
{
    private const UnixFileMode Executable = (UnixFileMode)0b111_101_101;
    private const ulong LoadAddress = 0x400000;
    private const ushort FileHeaderBytes = 64;
    private const ushort SegmentHeaderBytes = 56;
    private const ushort MachineX64 = 62;
    private const ushort MachineArm64 = 183;

    // again: mov eax, 34 (pause); syscall; jmp again
    private static ReadOnlySpan<byte> X64Code => [0xB8, 0x22, 0, 0, 0, 0x0F, 0x05, 0xEB, 0xF7];

    // again: mov x0, 0; mov x1, 0; mov x2, 0; mov x3, 0; mov x8, 73 (ppoll); svc 0; b again
    private static ReadOnlySpan<uint> Arm64Code => [0xD2800000, 0xD2800001, 0xD2800002, 0xD2800003, 0xD2800928, 0xD4000001, 0x17FFFFFA];

    public string Name => "pause";

    public Task PrestartAsync(TaskStart start, CancellationToken cancellationToken)
    {
        if (!IsWantedBy(start.Origin.Task) || OperatingSystem.IsWindows()) return Task.CompletedTask;
        using var folder = SafePaths.MakeDirectory(start.Paths.Allocation, start.Paths.Local);
        var path = folder.At(Path.GetFileName(NodeTools.Pause));

        // After a restart of the agent, the program is running and cannot be written.
        if (File.Exists(path)) return Task.CompletedTask;
        using var file = PlainFiles.OpenToWrite(path);
        RandomAccess.Write(file, CreateProgram(RuntimeInformation.OSArchitecture), 0);
        File.SetUnixFileMode(file, Executable);
        return Task.CompletedTask;
    }

    internal static bool IsWantedBy(JobTask task) =>
        task.Config.GetValueOrDefault("entrypoint")?.AsList() is [var program] && program.AsString() == NodeTools.Pause;

    /// <summary>An ELF file with one segment, as described in elf(5).</summary>
    private static byte[] CreateProgram(Architecture architecture)
    {
        const ulong CodeOffset = FileHeaderBytes + SegmentHeaderBytes;
        var isArm = architecture == Architecture.Arm64;
        var code = isArm ? MemoryMarshal.AsBytes(Arm64Code) : X64Code;
        var size = CodeOffset + (ulong)code.Length;
        var program = new MemoryStream();
        using var writer = new BinaryWriter(program);

        // 64 bits, little endian, an executable, version 1.
        writer.Write("\u007fELF\u0002\u0001\u0001\0\0\0\0\0\0\0\0\0"u8);
        Write<ushort>(2, isArm ? MachineArm64 : MachineX64);
        Write(1u);

        // The entry point, and the offsets of segments and sections. Then no flags, and the sizes and counts of the headers.
        Write<ulong>(LoadAddress + CodeOffset, FileHeaderBytes, 0);
        Write(0u);
        Write<ushort>(FileHeaderBytes, SegmentHeaderBytes, 1, 0, 0, 0);

        // The whole file is loaded, readable and executable, and aligned for the largest pages.
        Write(1u, 0b101u);
        Write<ulong>(0, LoadAddress, LoadAddress, size, size, 0x10000);
        writer.Write(code);
        return program.ToArray();

        void Write<T>(params ReadOnlySpan<T> fields) where T : unmanaged => writer.Write(MemoryMarshal.AsBytes(fields));
    }
}
