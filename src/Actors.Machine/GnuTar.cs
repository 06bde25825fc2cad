using System.Diagnostics;

namespace Actors.Machine;

/// <summary>Runs GNU tar on an archive in its standard streams. All methods block.</summary>
public static class GnuTar
{
    private const int KeptLines = 3;
    private const int MaxLineLength = 300;

    /// <param name="directory">No task may reach it.</param>
    /// <param name="exchange">Gets the standard input and the standard output of tar.</param>
    /// <returns>Its first messages if it failed, which name the entries; null: it succeeded.</returns>
    public static string? Run(string directory, IEnumerable<string> arguments, Action<Stream, Stream> exchange)
    {
        using var process = Start(directory, arguments);
        var errors = ReadFirstLinesAsync(process.StandardError);
        try
        {
            using var input = process.StandardInput.BaseStream;
            exchange(input, process.StandardOutput.BaseStream);
        }
        catch
        {
            process.Kill();
            throw;
        }
        finally
        {
            process.WaitForExit();
        }

        var lines = errors.GetAwaiter().GetResult();
        return process.ExitCode == 0 ? null : string.Join("; ", lines.DefaultIfEmpty($"The command tar ended with code {process.ExitCode}"));
    }

    private static Process Start(string directory, IEnumerable<string> arguments)
    {
        var tar = new HostCommand("tar", ["--file=-", "--numeric-owner", "--warning=none", .. arguments])
        {
            Directory = directory,
            StartProblem = $"Cannot run GNU tar on {Environment.MachineName}. Install it there, for example with: apt install tar",
        };
        tar.Environment.Remove("TAR_OPTIONS");

        // Tar converts the names of PAX archives between UTF-8 and the character set of the locale.
        tar.Environment["LC_ALL"] = "C.UTF-8";
        return tar.Start();
    }

    private static async Task<List<string>> ReadFirstLinesAsync(StreamReader reader)
    {
        var lines = new List<string>();
        while (await reader.ReadLineAsync().ConfigureAwait(false) is { } line)
        {
            if (lines.Count < KeptLines) lines.Add(line[..Math.Min(line.Length, MaxLineLength)]);
        }

        return lines;
    }
}
