using System.Diagnostics;
using System.Text;
using Actors.Hocon;
using Actors.JobSpec;
using Actors.Templates;

namespace Actors.Cli.Tests.Config;

/// <summary>
/// Files of users that were damaged in any way are read or refused, and soon. Each round changes the sample files in the same ways as ever;
/// <c>ACTORS_FUZZ_SECONDS</c> makes it go on with new ones for so long.
/// </summary>
public sealed class DamagedFileTests
{
    private const int Rounds = 1500;

    /// <summary>A thousand times what such a file takes.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    private static readonly string[] Pieces =
    [
        "{", "}", "[", "]", "(", ")", "\"", "'", "\"\"\"", "`", "${", "${?", "%{", "{{", "}}", "{{-", "{{range ", "{{end}}", "{{if ", "{{else}}", "<<EOF\n", "EOF\n", "\\", "\\u12", "\n", "\r\n", "=", "+=", ":", ",", ".", "|",
        "$", "$x", "#", "//", "/*", "*/", "\0", "\uD800", "é", "🙂", " ", "a", "1e999", "-", "null", "include \"x\"\n", "a = ${a}\n", "a = ${b}\nb = ${a}\n",
    ];

    public static TheoryData<string> Formats => [.. Readers.Keys];

    private static Dictionary<string, (string[] Files, Action<string> Read)> Readers => new()
    {
        ["job files"] = (Samples("samples", "*.hcl"), text => JobFile.Parse(text)),
        ["jobs in JSON"] = ([.. Samples("samples", "*.hcl").Select(text => AsJson(text))], text => JobFile.Parse(text)),
        ["access policies"] = (["namespace \"default\" {\n  policy = \"write\"\n  variables {\n    path \"a/*\" {\n      capabilities = [\"read\"]\n    }\n  }\n}\nnode {\n  policy = \"read\"\n}\n"], text => PolicyFile.Parse(text, "policy")),
        ["volumes"] = (["name = \"data\"\ntype = \"host\"\ncapacity_min = \"1GiB\"\ncapability {\n  access_mode = \"single-node-writer\"\n}\n"], text => HostVolumeFile.Parse(text, "volume")),
        ["HOCON"] = (Samples("hocon", "*.hocon"), text => Refusing<HoconException>(() => HoconReader.ReadText(text, "agent.hocon", _ => null))),
        ["Nomad's agent files"] = (["data_dir = \"/tmp/x\"\nserver {\n  enabled = true\n}\nplugin \"docker\" {\n  config {\n    volumes {\n      enabled = true\n    }\n    list = [1, \"two\", <<EOF\nthree\nEOF\n]\n  }\n}\n"], text => Refusing<HoconException>(() => HclSettings.ReadText(text, "agent.hcl"))),
        ["templates"] = (
            [
                "{{range $i, $e := .list}}{{$i}}={{$e | printf \"%s\"}};{{else}}none{{end}}\n{{with .map}}{{.a}}{{end}}{{- /* note */ -}}",
                "{{if and .a (eq .b 1)}}{{join .list \"+\"}}{{else if not .c}}{{`raw`}}{{end}}",
            ],
            text => Refusing<TemplateException>(() => GoTemplate.Parse(text).Render(new Dictionary<string, object?> { ["list"] = new List<object?> { "x", 1L }, ["map"] = new Dictionary<string, object?> { ["a"] = "b" }, ["b"] = 1L }))),
    };

    [Theory]
    [MemberData(nameof(Formats))]
    public async Task A_damaged_file_is_read_or_refused_soon(string format)
    {
        var (files, read) = Readers[format];
        Assert.NotEmpty(files);
        var seconds = double.TryParse(Environment.GetEnvironmentVariable("ACTORS_FUZZ_SECONDS"), out var given) ? given : 0;
        var began = Stopwatch.StartNew();
        for (var round = 0; round < Rounds || began.Elapsed.TotalSeconds < seconds; round++)
        {
            var text = Damage(files[round % files.Length], new Random(round));
            var reading = Task.Run(() => read(text));
            if (await Task.WhenAny(reading, Task.Delay(Patience)) != reading) Assert.Fail($"{format}: round {round} takes too long:\n{text}");
            Assert.True(reading.IsCompletedSuccessfully, $"{format}: round {round}: {reading.Exception?.InnerException}\n{text}");
        }
    }

    private static string[] Samples(string folder, string pattern) =>
        [.. Directory.EnumerateFiles(Path.Combine(Repository(), folder), pattern, SearchOption.AllDirectories).Order(StringComparer.Ordinal).Select(File.ReadAllText)];

    private static string Repository()
    {
        var folder = AppContext.BaseDirectory;
        while (!File.Exists(Path.Combine(folder, "Actors.sln"))) folder = Path.GetDirectoryName(folder)!;
        return folder;
    }

    private static string AsJson(string text) =>
        System.Text.Json.JsonSerializer.Serialize(JobFile.Parse(text).Job!, Actors.Contracts.Jobs.JobJson.Default.Job);

    private static void Refusing<T>(Action read)
        where T : Exception
    {
        try
        {
            read();
        }
        catch (T refused)
        {
            Assert.NotEmpty(refused.Message);
        }
    }

    /// <summary>Cuts, doubles and moves stretches, puts in what means something to the format, and now and then repeats it hundreds of times.</summary>
    private static string Damage(string text, Random random)
    {
        var damaged = new StringBuilder(text);
        for (var edits = random.Next(1, 6); edits > 0; edits--)
        {
            var at = random.Next(damaged.Length + 1);
            var length = Math.Min(random.Next(40), damaged.Length - at);
            var stretch = damaged.ToString(at, length);
            switch (random.Next(6))
            {
                case 0: damaged.Remove(at, length); break;
                case 1: damaged.Insert(at, stretch); break;
                case 2: damaged.Insert(random.Next(damaged.Length + 1), stretch); break;
                case 3: damaged.Insert(at, Piece()); break;
                case 4: damaged.Remove(at, length).Insert(at, Piece()); break;
                default:
                    var repeated = random.Next(2) == 0 && length > 0 ? stretch : string.Concat(Enumerable.Range(0, random.Next(1, 4)).Select(_ => Piece()));
                    damaged.Insert(at, string.Concat(Enumerable.Repeat(repeated, random.Next(2, 400))));
                    break;
            }
        }

        return damaged.ToString();

        string Piece() => Pieces[random.Next(Pieces.Length)];
    }
}
