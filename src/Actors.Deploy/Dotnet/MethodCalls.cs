using System.Reflection.Emit;
using System.Reflection.Metadata;
using System.Reflection.Metadata.Ecma335;

namespace Actors.Deploy.Dotnet;

/// <param name="Arguments">Begins with the instance. Texts, whole numbers and null are as in the code, and other values are some object.</param>
internal sealed record MethodCall(string Type, string Name, object?[] Arguments);

/// <summary>Lists the calls of an instance method with their constant arguments. It reads the instructions in order, and follows no branch.</summary>
internal sealed class MethodCalls(MetadataReader metadata)
{
    private const byte TwoBytePrefix = 0xFE;

    private static readonly object Unknown = new();

    private static readonly Dictionary<short, OpCode> Codes =
        typeof(OpCodes).GetFields().Select(field => (OpCode)field.GetValue(null)!).ToDictionary(code => code.Value);

    private readonly Stack<object?> _stack = new();
    private readonly Dictionary<int, object?> _locals = [];
    private readonly List<MethodCall> _calls = [];

    /// <summary>Stands for the value of the method's first parameter.</summary>
    public static object Parameter { get; } = new();

    /// <returns>Null: the method stores its parameter where other code can reach it.</returns>
    public List<MethodCall>? Read(MethodBodyBlock body)
    {
        var code = body.GetILReader();
        while (code.RemainingBytes > 0)
        {
            var (instruction, operand) = ReadInstruction(ref code);
            if (!TryRun(instruction, operand) && !TryRunOther(instruction)) return null;
        }

        return _calls;
    }

    /// <summary>The string constants that a method body passes to another method as its last argument.</summary>
    public static List<string> ReadLastLiterals(MetadataReader metadata, MethodBodyBlock body, string type, string method)
    {
        var found = new List<string>();
        var code = body.GetILReader();
        for (int? literal = null; code.RemainingBytes > 0;)
        {
            var (instruction, operand) = ReadInstruction(ref code);
            var kind = (ILOpCode)(ushort)instruction.Value;
            if (literal is not null && kind is ILOpCode.Newobj or ILOpCode.Call or ILOpCode.Callvirt)
            {
                var called = Describe(metadata, MetadataTokens.EntityHandle(operand));
                if (called.Type == type && called.Name == method)
                    found.Add(metadata.GetUserString(MetadataTokens.UserStringHandle(literal.Value)));
            }

            literal = kind == ILOpCode.Ldstr ? operand : null;
        }

        return found;
    }

    public static (OpCode Instruction, int Operand) ReadInstruction(ref BlobReader code)
    {
        var first = code.ReadByte();
        var instruction = Codes[first == TwoBytePrefix ? (short)((first << 8) | code.ReadByte()) : first];
        return (instruction, ReadOperand(ref code, instruction.OperandType));
    }

    public static (string Type, string Name, BlobHandle Signature) Describe(MetadataReader metadata, EntityHandle method)
    {
        if (method.Kind == HandleKind.MethodSpecification)
            return Describe(metadata, metadata.GetMethodSpecification((MethodSpecificationHandle)method).Method);
        if (method.Kind == HandleKind.MethodDefinition)
        {
            var own = metadata.GetMethodDefinition((MethodDefinitionHandle)method);
            return ("", metadata.GetString(own.Name), own.Signature);
        }

        var member = metadata.GetMemberReference((MemberReferenceHandle)method);
        var type = member.Parent.Kind == HandleKind.TypeReference ? metadata.GetTypeReference((TypeReferenceHandle)member.Parent).Name : default;
        return (metadata.GetString(type), metadata.GetString(member.Name), member.Signature);
    }

    private static int ReadOperand(ref BlobReader code, OperandType type)
    {
        switch (type)
        {
            case OperandType.InlineNone:
                return 0;
            case OperandType.ShortInlineVar or OperandType.ShortInlineI or OperandType.ShortInlineBrTarget:
                return code.ReadByte();
            case OperandType.InlineVar:
                return code.ReadUInt16();
            case OperandType.InlineI8 or OperandType.InlineR:
                return (int)code.ReadInt64();
            case OperandType.InlineSwitch:
                code.ReadBytes(code.ReadInt32() * sizeof(int));
                return 0;
            default:
                return code.ReadInt32();
        }
    }

    // The names of these values have one part for each slot, such as Popref_popi.
    private static int SlotsOf(StackBehaviour behaviour) =>
        behaviour is StackBehaviour.Pop0 or StackBehaviour.Push0 ? 0 : behaviour.ToString().Split('_').Length;

    private object? Pop() => _stack.Count > 0 ? _stack.Pop() : Unknown;

    /// <returns>False: the instruction does nothing with constants.</returns>
    private bool TryRun(OpCode instruction, int operand)
    {
        var code = (ILOpCode)(ushort)instruction.Value;
        switch (code)
        {
            case ILOpCode.Ldarg_1: _stack.Push(Parameter); break;
            case ILOpCode.Ldnull: _stack.Push(null); break;
            case ILOpCode.Ldstr: _stack.Push(metadata.GetUserString(MetadataTokens.UserStringHandle(operand))); break;
            case >= ILOpCode.Ldc_i4_0 and <= ILOpCode.Ldc_i4_8: _stack.Push((int)(code - ILOpCode.Ldc_i4_0)); break;
            case >= ILOpCode.Ldloc_0 and <= ILOpCode.Ldloc_3: _stack.Push(_locals.GetValueOrDefault(code - ILOpCode.Ldloc_0, Unknown)); break;
            case ILOpCode.Ldloc_s or ILOpCode.Ldloc: _stack.Push(_locals.GetValueOrDefault(operand, Unknown)); break;
            case >= ILOpCode.Stloc_0 and <= ILOpCode.Stloc_3: _locals[code - ILOpCode.Stloc_0] = Pop(); break;
            case ILOpCode.Stloc_s or ILOpCode.Stloc: _locals[operand] = Pop(); break;
            case ILOpCode.Dup: _stack.Push(_stack.Count > 0 ? _stack.Peek() : Unknown); break;
            case ILOpCode.Call or ILOpCode.Callvirt or ILOpCode.Newobj: Call(MetadataTokens.EntityHandle(operand), code == ILOpCode.Newobj); break;
            default: return false;
        }

        return true;
    }

    /// <returns>False: the instruction takes the parameter.</returns>
    private bool TryRunOther(OpCode instruction)
    {
        var taken = Enumerable.Range(0, SlotsOf(instruction.StackBehaviourPop)).Select(_ => Pop()).ToList();
        for (var i = 0; i < SlotsOf(instruction.StackBehaviourPush); i++) _stack.Push(Unknown);
        return !taken.Contains(Parameter);
    }

    private void Call(EntityHandle method, bool createsObject)
    {
        var (type, name, handle) = Describe(metadata, method);
        var signature = metadata.GetBlobReader(handle);
        var header = signature.ReadSignatureHeader();
        if (header.IsGeneric) signature.ReadCompressedInteger();
        var arguments = new object?[signature.ReadCompressedInteger() + (header.IsInstance && !createsObject ? 1 : 0)];
        for (var i = arguments.Length - 1; i >= 0; i--) arguments[i] = Pop();
        _calls.Add(new MethodCall(type, name, arguments));
        if (createsObject || signature.ReadSignatureTypeCode() != SignatureTypeCode.Void) _stack.Push(Unknown);
    }
}
