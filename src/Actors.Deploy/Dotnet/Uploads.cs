using System.Reflection.Metadata;
using System.Reflection.Metadata.Ecma335;
using System.Text.RegularExpressions;
using Actors.Deploy.Findings;
using Actors.Deploy.Model;

namespace Actors.Deploy.Dotnet;

/// <summary>Warns of a program that stores uploads outside of its volumes. No check can see that before a visitor's upload has failed.</summary>
internal static partial class Uploads
{
    private const string WebRoot = "wwwroot";
    private const string WebRootGetter = "get_WebRootPath";

    private static readonly string[] UploadTypes = ["IFormFile", "IFormFileCollection", "IBrowserFile", "MultipartReader"];
    private static readonly string[] WritingMembers = ["CreateDirectory", "FileStream", "WriteAllBytes", "WriteAllBytesAsync"];
    private static readonly string[] OwnFolderGetters = ["get_ContentRootPath", "GetCurrentDirectory", "get_CurrentDirectory", "get_BaseDirectory"];

    /// <param name="members">The names of the methods and types that the program refers to.</param>
    public static bool AreStored(IReadOnlySet<string> members) => members.Overlaps(UploadTypes) && members.Overlaps(WritingMembers);

    /// <summary>The outermost of the folders that the methods of a program name. Without any, the web root if the program asks for it.</summary>
    public static List<string> Choose(List<string> named, IReadOnlySet<string> members)
    {
        if (named.Count == 0)
            return members.Contains(WebRootGetter) ? [WebRoot] : [];
        var outermost = named.Where(folder => !named.Exists(other => folder.StartsWith($"{other}/", StringComparison.Ordinal)));
        return [.. outermost.Order(StringComparer.Ordinal)];
    }

    /// <summary>The folders beside the program whose paths a method combines, if it also writes files.</summary>
    public static List<string> ReadFolders(MetadataReader metadata, MethodBodyBlock body)
    {
        var folders = new List<string>();
        var writes = false;

        // The parts of the path that is being combined, or null until one of the program's folders is its beginning.
        List<string>? parts = null;
        for (var code = body.GetILReader(); code.RemainingBytes > 0;)
        {
            var (instruction, operand) = MethodCalls.ReadInstruction(ref code);
            var kind = (ILOpCode)(ushort)instruction.Value;
            if (kind == ILOpCode.Ldstr)
                parts = Append(parts, metadata.GetUserString(MetadataTokens.UserStringHandle(operand)));
            if (kind is not (ILOpCode.Call or ILOpCode.Callvirt or ILOpCode.Newobj))
                continue;

            var (type, name, _) = MethodCalls.Describe(metadata, MetadataTokens.EntityHandle(operand));
            writes |= WritingMembers.Contains(type) || WritingMembers.Contains(name) || (type, name) is ("File", "Create" or "OpenWrite");
            if (name == WebRootGetter)
                parts = [WebRoot];
            else if (OwnFolderGetters.Contains(name))
                parts = [];
            if (type != "Path" || name is not ("Combine" or "Join"))
                continue;
            if (parts is { Count: > 0 })
                folders.Add(string.Join('/', parts.Distinct().Take(parts[0] == WebRoot ? 2 : 1)));
            parts = null;
        }

        return writes ? folders : [];
    }

    public static IEnumerable<Finding> Find(AppModel app, AppService service)
    {
        var program = service.Main;
        if (program.Dotnet!.UploadFolders is not { } folders || service.RunsOnce)
            yield break;
        const string Effect = "Without a volume, uploads fail or are lost with each update.";
        const string Alternative = "If it only needs them for a moment, list their folder under \"disposable\" instead.";
        var unkept = folders.Where(folder => !DatabaseFiles.IsSettled(service, folder)).Except(service.Settings.Disposable).ToList();
        if (unkept.Count > 0)
        {
            var problem = $"The code of {service.Name} takes uploads, and writes files into {string.Join(" and ", unkept)}. {Effect}";
            var finding = Finding.Doubt(service.Name, Evidence.Guessed, problem) with { Remark = Alternative };

            // Without a container, a service has only one volume.
            yield return program.Executable is not null && service.Volumes.Count > 0
                ? finding with { Advice = $"Let it store them in its volume, {service.Settings.Volume}." }
                : DatabaseFiles.WithFix(finding, app.Kind, service, unkept);
        }
        else if (folders.Count == 0 && service.Volumes.Count == 0 && service.Settings.Disposable.Count == 0)
        {
            var problem = $"The code of {service.Name} takes uploads and writes files, but does not name their folder. {Effect}";
            var finding = DatabaseFiles.WithFix(Finding.Doubt(service.Name, Evidence.Guessed, problem), app.Kind, service, ["<folder>"]);
            yield return finding with { NeedsDecision = true, Remark = Alternative };
        }
    }

    private static List<string>? Append(List<string>? parts, string literal)
    {
        var names = literal.Split(['/', '\\'], StringSplitOptions.RemoveEmptyEntries).TakeWhile(name => FolderName().IsMatch(name)).ToList();
        return parts is null && names.FirstOrDefault() != WebRoot ? null : [.. parts ?? [], .. names];
    }

    [GeneratedRegex(@"\A\w[\w-]{1,50}\z")]
    private static partial Regex FolderName();
}
