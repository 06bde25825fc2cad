using Actors.Deploy.Compose;
using Actors.Deploy.Jobs;
using Actors.Deploy.Model;

namespace Actors.Deploy.Source;

/// <summary>Generates the passwords of the databases in <c>deploy.hcl</c>, once: a database keeps the password of its first start.</summary>
public sealed class DatabasePasswords(IRegionVariables variables, AppModel app)
{
    private readonly string _path = JobSecrets.PathOf(app.Id);
    private StoredItems? _next;

    /// <summary>Nothing is stored yet.</summary>
    /// <param name="newVolumes">The volumes that will be created.</param>
    /// <returns>The items that will be added to the job's variable.</returns>
    /// <exception cref="DeployException">A database has data but no password, or the caller lacks a right.</exception>
    public async Task<IReadOnlyList<string>> PlanAsync(IReadOnlyList<VolumeSet> newVolumes)
    {
        var passwords = ImageServices.PasswordsOf(app);
        if (passwords.Count == 0)
            return [];
        bool IsNew(string volume) => newVolumes.Any(set => set.Missing.Any(missing => missing.Name == volume));

        // Who may run a job need not be able to read its secrets.
        if (await variables.ReadAsync(_path).ConfigureAwait(false) is not { } stored)
            return passwords.Any(password => IsNew(password.Volume)) ? throw Forbidden() : [];
        var absent = passwords.Where(password => !stored.Items.ContainsKey(password.Item)).ToList();
        if (absent.Find(password => !IsNew(password.Volume)) is ({ } item, var volume))
        {
            throw new DeployException(
                $"The volume {volume} exists, and its database would refuse a new password. Nothing was started. "
                + $"Set the one that it has: pbm var set {_path} {item}=<value>");
        }

        var generated = absent.Select(password => KeyValuePair.Create(password.Item, ImageServices.CreatePassword()));
        _next = absent.Count == 0 ? null : stored with { Items = stored.Items.Concat(generated).ToDictionary() };
        return [.. absent.Select(password => password.Item)];
    }

    /// <summary>Call it before the volumes are created, so that no volume lacks its password.</summary>
    /// <exception cref="DeployException">The variable has changed since the plan, or the caller lacks a right.</exception>
    public async Task StoreAsync()
    {
        var outcome = _next is null ? WriteOutcome.Written : await variables.WriteAsync(_path, _next).ConfigureAwait(false);
        if (outcome == WriteOutcome.Forbidden)
            throw Forbidden();
        if (outcome == WriteOutcome.Conflict)
            throw new DeployException($"The variable {_path} is locked, or was changed after the plan was made. Nothing was started. Run \"pbm up\" again.");
    }

    private DeployException Forbidden() =>
        new($"The password of a new database belongs in the variable {_path}. The token needs \"read\" and \"write\" for this path.");
}
