using System.Diagnostics;
using Actors.Testing.Tiers;

namespace Actors.Testing;

/// <summary>
/// A clock for one process, which can be set while it runs. A small library in the process changes the machine's answers; <c>libfaketime</c> does too much for each
/// of them, and servers with it came to a standstill. Needs a C compiler.
/// </summary>
public sealed class OwnClock : IDisposable
{
    /// <summary>The clock is wrong by as many seconds as the file says. What measures durations is left as it is, as on a machine whose clock was set.</summary>
    private const string Source = """
        #define _GNU_SOURCE
        #include <dlfcn.h>
        #include <fcntl.h>
        #include <stdlib.h>
        #include <sys/mman.h>
        #include <time.h>

        static const volatile long long *offset;
        static int (*machine)(clockid_t, struct timespec *);

        __attribute__((constructor)) static void begin(void) {
          machine = dlsym(RTLD_NEXT, "clock_gettime");
          offset = mmap(0, sizeof *offset, PROT_READ, MAP_SHARED, open(getenv("OWN_CLOCK"), O_RDONLY), 0);
        }

        int clock_gettime(clockid_t clock, struct timespec *time) {
          if (!machine) machine = dlsym(RTLD_NEXT, "clock_gettime");
          int result = machine(clock, time);
          if (offset && (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE)) time->tv_sec += *offset;
          return result;
        }
        """;

    private readonly FileStream _offset;
    private readonly string _library;

    /// <param name="folder">Where its files are.</param>
    /// <exception cref="InvalidOperationException">The library cannot be compiled.</exception>
    public OwnClock(string folder)
    {
        Tier.Require(Need.Programs);
        Directory.CreateDirectory(folder);
        var source = Path.Combine(folder, "clock.c");
        File.WriteAllText(source, Source);
        _library = Path.Combine(folder, "clock.so");
        using var compiler = Process.Start("cc", ["-shared", "-fPIC", "-O2", "-o", _library, source, "-ldl"]);
        compiler.WaitForExit();
        if (compiler.ExitCode != 0)
            throw new InvalidOperationException($"cc ended with {compiler.ExitCode} for {source}");
        _offset = new FileStream(Path.Combine(folder, "offset"), FileMode.Create, FileAccess.ReadWrite, FileShare.ReadWrite, bufferSize: 0);
        Set(TimeSpan.Zero);
    }

    /// <summary>Gives this clock to a process that is about to start.</summary>
    public void AddTo(Dictionary<string, string> environment)
    {
        environment["LD_PRELOAD"] = _library;
        environment["OWN_CLOCK"] = _offset.Name;
    }

    /// <param name="offset">By how many seconds it is ahead of the machine's.</param>
    public void Set(TimeSpan offset)
    {
        _offset.Position = 0;
        _offset.Write(BitConverter.GetBytes((long)offset.TotalSeconds));
    }

    public void Dispose() => _offset.Dispose();
}
