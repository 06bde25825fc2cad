using System.Text;
using Actors.Client.Images;
using Actors.Client.Volumes.Copying;
using Actors.Contracts.Link;
using Actors.Machine;

namespace Actors.Client.Volumes.Databases;

/// <summary>Answers <see cref="VolumeMethods.ReplaceLogins"/>. No password of the source opens the copy, at any moment.</summary>
internal static class CopiedLogins
{
    // The arguments are the superuser, and the names of the database in the source and in the copy. A session cannot rename its own role with ALTER ROLE.
    private const string Script = """
        echo passwords
        IFS= read -r passwords
        end_with_agent
        find_superuser
        start_server $log_only
        { printf '\\set passwords %s\n' "$passwords"; cat; } <<'SQL' | PGCLIENTENCODING=UTF8 sql -v user="$1" -v old="$2" -v new="$3"
        SELECT format('ALTER DATABASE %I RENAME TO %I', datname, :'new') FROM pg_database
        WHERE datname = :'old' AND datname <> 'postgres' AND NOT EXISTS (SELECT FROM pg_database WHERE datname = :'new') \gexec
        UPDATE pg_authid SET rolname = :'user' WHERE oid = 10 AND :'user' <> '' AND NOT EXISTS (SELECT FROM pg_authid WHERE rolname = :'user');
        UPDATE pg_authid SET rolsuper = true, rolcanlogin = true WHERE rolname = :'user';
        UPDATE pg_authid SET rolpassword = own->>rolname::text FROM CAST(convert_from(decode(:'passwords', 'hex'), 'UTF8') AS jsonb) AS own;
        SQL
        stop_server
        """;

    /// <param name="own">The setup of the database whose place the copy takes. If that has never answered, it is null, and no role keeps a password.</param>
    /// <exception cref="IOException">The image cannot open the copy, or would damage it.</exception>
    public static async Task ReplaceAsync(TaskImage image, string volumeId, string content, ServerSetup? own, CancellationToken cancellationToken)
    {
        var copy = await BlockingWork.RunAsync(() => OfflineDatabase.Find(image, content)).ConfigureAwait(false);
        await SortOrders.ChooseAsync(image, copy.Setup, cancellationToken).ConfigureAwait(false);
        var passwords = Encoding.UTF8.GetBytes($"{string.Concat((own?.Passwords ?? Convert.ToHexString("{}"u8)).Where(char.IsAsciiHexDigit))}\n");
        string[] names = own is null ? ["", "", ""] : [own.Superuser, copy.Setup?.Database ?? "", own.Database];
        var problem = await copy.RunAsync(
            $"actors-logins-{volumeId}", Script, names, (container, _) => container.WriteAsync(passwords, cancellationToken).AsTask(), cancellationToken)
            .ConfigureAwait(false);
        if (problem is not null) throw new IOException($"Cannot give the copy the users and passwords of its job: {problem}");
        await BlockingWork.RunAsync(() => Inodes.FlushFileSystem(content)).ConfigureAwait(false);
    }
}
