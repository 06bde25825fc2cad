using Actors.Machine;

namespace Actors.Client.Tasks;

/// <summary>A user of this machine, as a login would tell programs.</summary>
internal sealed record Account(string Name, string Home, string Shell)
{
    /// <summary>The user of a task, by name or number, with or without a group: <c>user[:group]</c>; null: this machine has none.</summary>
    public static Account? Find(string user) => ThisMachine.Facts.FindUser(user.Split(':')[0]) is { } found ? new Account(found.Name, found.Home, found.Shell) : null;
}
