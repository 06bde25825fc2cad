using System.Reflection.Metadata;
using System.Reflection.Metadata.Ecma335;

namespace Actors.Deploy.Dotnet;

/// <summary>An address on which the code of a web server listens.</summary>
/// <param name="Url">Such as <c>http://localhost:5000</c>, or "" if the code computes it.</param>
/// <param name="IsFixed">It is from one of Kestrel's <c>Listen</c> methods, so no setting replaces it.</param>
public sealed record ListenCall(string Url, bool IsFixed = false);

/// <summary>Finds the addresses that a method gives to its web server. The constants since the previous call count as the arguments of the next.</summary>
internal sealed class ListenCalls(MetadataReader metadata)
{
    private readonly List<string> _urls = [];
    private int? _port;
    private bool _isLoopback;
    private bool _followsNull;
    private bool _hasUrlList;

    public List<ListenCall> Read(MethodBodyBlock body)
    {
        var found = new List<ListenCall>();
        var code = body.GetILReader();
        while (code.RemainingBytes > 0)
        {
            var (instruction, operand) = MethodCalls.ReadInstruction(ref code);
            var kind = (ILOpCode)(ushort)instruction.Value;
            if (kind is ILOpCode.Call or ILOpCode.Callvirt)
                found.AddRange(ReadCall(MetadataTokens.EntityHandle(operand)));
            else
                ReadConstant(kind, operand);
            _followsNull = kind == ILOpCode.Ldnull;
        }

        return found;
    }

    private void ReadConstant(ILOpCode kind, int operand)
    {
        switch (kind)
        {
            case ILOpCode.Ldstr:
                var texts = metadata.GetUserString(MetadataTokens.UserStringHandle(operand)).Split(';');
                _urls.AddRange(texts.Where(text => text.Contains("://", StringComparison.Ordinal)));
                break;
            case ILOpCode.Ldc_i4 or ILOpCode.Ldc_i4_s:
                _port = operand;
                break;
            case ILOpCode.Ldsfld when MetadataTokens.EntityHandle(operand) is { Kind: HandleKind.MemberReference } member:
                _isLoopback |= MethodCalls.Describe(metadata, member).Name is "Loopback" or "IPv6Loopback";
                break;
        }
    }

    private List<ListenCall> ReadCall(EntityHandle method)
    {
        var (type, name, _) = MethodCalls.Describe(metadata, method);
        var found = (type, name) switch
        {
            (_, "UseUrls") => Urls(),
            (_, "Add") when _hasUrlList => Urls(),
            ("WebApplication", "Run" or "RunAsync") when !_followsNull => Urls(),
            ("KestrelServerOptions", "ListenLocalhost") => Endpoint("localhost"),
            ("KestrelServerOptions", "Listen" or "ListenAnyIP") => Endpoint(_isLoopback ? "localhost" : "*"),
            _ => [],
        };

        // Calls that build the URL may stand between app.Urls and Add.
        var buildsText = type is "String" or "DefaultInterpolatedStringHandler" or "Environment" || name == "ToString";
        _hasUrlList = (type, name) is ("WebApplication", "get_Urls") || (_hasUrlList && buildsText);
        _urls.Clear();
        _port = null;
        _isLoopback = false;
        return found;
    }

    private List<ListenCall> Urls() => [.. _urls.DefaultIfEmpty("").Select(url => new ListenCall(url))];

    private List<ListenCall> Endpoint(string host) => [new(_port is null ? "" : $"http://{host}:{_port}", IsFixed: true)];
}
