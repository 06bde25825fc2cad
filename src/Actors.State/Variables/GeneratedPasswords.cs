using System.Security.Cryptography;

namespace Actors.State.Variables;

public static class GeneratedPasswords
{
    /// <summary>It needs no escapes in a connection string, and has the three kinds of characters that SQL Server demands.</summary>
    public static string Create() => "Pw1" + RandomNumberGenerator.GetHexString(40, lowercase: true);
}
