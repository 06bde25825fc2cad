using System.Text;
using Actors.Api.Http;
using Actors.Api.Models;
using Actors.Contracts;
using Actors.Contracts.Variables;
using Actors.Server.Releases;
using Actors.Server.Variables;
using Actors.State.Access;
using Actors.State.Variables;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Api.Endpoints;

/// <summary><c>/v1/vars</c>, <c>/v1/var/…</c>: encrypted variables, and <c>/v1/operator/keyring/…</c>: the keys that encrypt them.</summary>
internal sealed class VariableEndpoints(Keyring keyring)
{
    private const int MaxBodyBytes = 1024 * 1024;
    private static readonly TimeSpan DefaultLockTime = TimeSpan.FromSeconds(15);

    public static void Map(ApiRoutes routes, Keyring keyring)
    {
        var variables = new VariableEndpoints(keyring);
        routes.Group = "Variables";
        routes.Get("/v1/vars", "Lists the variables that the caller may see, without their items", ListAsync).Answers<List<VariableModel>>();
        routes.Get("/v1/var/{**id}", "Reads a variable", variables.ReadAsync).Answers<VariableModel>();
        routes.Put("/v1/var/{**id}", "Writes or locks a variable", variables.WriteAsync).Takes<VariableModel>().Answers<VariableModel>();
        routes.Delete("/v1/var/{**id}", "Deletes a variable", variables.DeleteAsync);
        routes.Group = "Operator";
        routes.Get("/v1/operator/keyring/keys", "Lists the encryption keys", variables.KeysAsync).Answers<List<EncryptionKeyModel>>();
        routes.Put("/v1/operator/keyring/rotate", "Creates a new encryption key, and with full=true encrypts all variables with it", variables.RotateAsync).Answers<KeyRotatedResponse>();
        routes.Delete("/v1/operator/keyring/key/{id}", "Deletes an encryption key", DeleteKeyAsync);
    }

    /// <summary>Sets one item and keeps the others. It needs the rights of <c>pbm var set</c>, which reads the variable and writes it back.</summary>
    /// <exception cref="ApiException">It is refused. The message never contains the value.</exception>
    public async Task SetItemAsync(ApiRequest request, string home, string path, string name, string value)
    {
        DemandUnreserved(path);
        request.Demand(Requirement.OfVariable(home, path, Capabilities.Read));
        request.Demand(Requirement.OfVariable(home, path, Capabilities.Write));
        if (VariableDecisions.ProblemOf(path) is { } problem) throw ApiException.BadRequest(problem);

        var variables = (await request.ReadOnceAsync()).Operator.Variables;
        var known = variables.Find(home, path);
        var items = known is null ? [] : keyring.Decrypt(variables, known).ToDictionary();
        if (items.GetValueOrDefault(name) == value)
        {
            await AllowRetryAsync(request, home, path, [name]);
            return;
        }

        items[name] = value;
        DemandSize(items);

        var key = await keyring.GetCurrentAsync(request.Region, request.Aborted);
        var variable = new StoredVariable { Namespace = home, Path = path, KeyId = key.Id, Data = keyring.Encrypt(key, home, path, items) };
        if (await request.SendOrConflictAsync(new WriteVariable(request.NewCommand(), VariableAction.Write, variable, known?.ModifyIndex ?? 0)) is null)
            throw new ApiException(409, $"The variable {path} is locked, or was changed at the same time. Try again.");
    }

    // A value that has failed is tried again when somebody sets it again, although the variable stays as it is.
    private static async Task AllowRetryAsync(ApiRequest request, string home, string path, IReadOnlyCollection<string> keys)
    {
        if (keys.Count == 0 || SecretLedgers.FindOwner(home, path) is not { } job) return;
        await request.Http.RequestServices.GetRequiredService<SecretLedgers>().AllowRetryAsync(job, keys, request.Aborted);
    }

    private static void DemandSize(IEnumerable<KeyValuePair<string, string>> items)
    {
        var size = items.Sum(item => (long)Encoding.UTF8.GetByteCount(item.Key) + Encoding.UTF8.GetByteCount(item.Value ?? ""));
        if (size > VariableDecisions.MaxItemBytes)
            throw ApiException.BadRequest($"variables are limited to {VariableDecisions.MaxItemBytes} bytes of keys and values, found {size}");
    }

    private static VariableState StateOf(ApiRequest request) => request.Region.State.Operator.Variables;

    private static (string Namespace, string Path) NameOf(ApiRequest request) => (request.SingleNamespace, DemandUnreserved(request.Id));

    private static string DemandUnreserved(string path) => ReservedVariables.Contains(path)
        ? throw ApiException.BadRequest($"paths below \"{ReservedVariables.Prefix}\" belong to the servers. Use pbm follow or pbm alert")
        : path;

    private static async Task ListAsync(ApiRequest request)
    {
        var (state, index) = await request.ReadOperatorsAsync(s => s.Variables.ModifyIndex);
        var query = request.Query;
        var found = state.Variables.Variables.Values
            .Where(v => (query.AllNamespaces || v.Namespace == query.Namespace) && v.Path.StartsWith(query.Prefix, StringComparison.Ordinal) && !ReservedVariables.Contains(v.Path) && May(request, v.Namespace, v.Path, Capabilities.List));
        var wanted = Filtering.ItemFilter.Wanted(found, query.Filter, v => ToModel(request, v));
        await request.WriteListAsync(index, wanted, ListOrders.Variables, v => ToModel(request, v));
    }

    private async Task ReadAsync(ApiRequest request)
    {
        var (home, path) = NameOf(request);
        if (path.Length == 0) throw ApiException.BadRequest("missing variable path");
        var (state, _) = await request.ReadOperatorsAsync(s => s.Variables.Find(home, path)?.ModifyIndex ?? s.Variables.ModifyIndex);
        await request.WriteJsonAsync(WithItems(request, state.Variables.Find(home, path) ?? throw ApiException.NotFound("variable not found")));
    }

    private async Task WriteAsync(ApiRequest request)
    {
        var (home, path) = NameOf(request);
        if (path.Length == 0) throw ApiException.BadRequest("missing variable path");
        if (VariableDecisions.ProblemOf(path) is { } problem) throw ApiException.BadRequest(problem);
        var body = await request.ReadJsonAsync<VariableModel>(MaxBodyBytes, "a variable");
        var action = ActionOf(request);
        var expected = request.ExpectedIndex;
        if (action != VariableAction.Write && expected is not null) throw ApiException.BadRequest("cas cannot be combined with a lock operation");
        if (action == VariableAction.Write && body.Items is not { Count: > 0 }) throw ApiException.BadRequest("variable missing required Items object");
        if (action is VariableAction.Renew or VariableAction.Release && body.Items is { Count: > 0 }) throw ApiException.BadRequest("items cannot be changed when a lock is renewed or released");
        if (action == VariableAction.Write && body.Lock is { } sent && (sent.Ttl != TimeSpan.Zero || sent.LockDelay != TimeSpan.Zero)) throw ApiException.BadRequest("a lock's TTL and delay can be set only when it is acquired");
        if (body.Items is not null) DemandSize(body.Items);

        var context = request.NewRepeatableCommand();
        var lockId = body.Lock?.Id ?? "";
        var variable = new StoredVariable
        {
            Namespace = home,
            Path = path,
            Lock = action == VariableAction.Acquire
                ? new VariableLock(lockId.Length > 0 ? lockId : context.RequestId, Or(body.Lock?.Ttl), Or(body.Lock?.LockDelay), default)
                : lockId.Length > 0 ? new VariableLock(lockId, default, default, default) : null,
        };
        if (body.Items is { Count: > 0 } items)
            variable = await EncryptAsync(request, variable, items.ToDictionary(item => item.Key, item => item.Value ?? ""));

        CommandAccepted accepted;
        try
        {
            accepted = await request.SendAsync<CommandAccepted>(new WriteVariable(context, action, variable, expected));
        }
        catch (ApiException e) when (e.Status == 409)
        {
            await WriteConflictAsync(request, home, path, e.Message);
            return;
        }

        var written = VariableDecisions.AsWritten(variable, StateOf(request).Find(home, path), accepted.Index, request.Time.GetUtcNow());
        await AllowRetryAsync(request, home, path, [.. request.Http.Request.Query["retry"].OfType<string>()]);
        var answer = ToModel(request, written);
        if (body.Items is { Count: > 0 })
            answer = answer with { Items = body.Items };
        else if (action == VariableAction.Acquire && May(request, home, path, Capabilities.Read))
            answer = WithItems(request, written);
        await request.WriteJsonAsync(answer with { Lock = action == VariableAction.Release ? null : LockOf(written) }, accepted.Index);
    }

    /// <summary>The owner cannot decrypt. So items that this server knows keep their ciphertext, by which the owner recognizes a write that changes nothing.</summary>
    private async Task<StoredVariable> EncryptAsync(ApiRequest request, StoredVariable variable, Dictionary<string, string> items)
    {
        var variables = StateOf(request);
        if (variables.Find(variable.Namespace, variable.Path) is { } known && HasItems(variables, known, items))
            return variable with { KeyId = known.KeyId, Data = known.Data };

        var key = await keyring.GetCurrentAsync(request.Region, request.Aborted);
        return variable with { KeyId = key.Id, Data = keyring.Encrypt(key, variable.Namespace, variable.Path, items) };
    }

    private async Task DeleteAsync(ApiRequest request)
    {
        var (home, path) = NameOf(request);
        try
        {
            request.SetIndex(((CommandAccepted)await request.SendAnyAsync(new DeleteVariable(request.NewRepeatableCommand(), home, path, "", request.ExpectedIndex))).Index);
            request.Http.Response.StatusCode = 204;
        }
        catch (ApiException e) when (e.Status == 409)
        {
            await WriteConflictAsync(request, home, path, e.Message);
        }
    }

    // Nomad answers with the variable that is in the way, as far as the caller may read it.
    private async Task WriteConflictAsync(ApiRequest request, string home, string path, string problem)
    {
        if (problem == VariableDecisions.NotLocked) throw new ApiException(409, problem);
        var existing = (await request.ReadCurrentAsync()).Operator.Variables.Find(home, path);
        var shown = existing is null || problem == VariableDecisions.Locked ? new VariableModel { Namespace = home, Path = path }
            : May(request, home, path, Capabilities.Read) ? WithItems(request, existing)
            : ToModel(request, existing);
        await request.WriteJsonAsync(shown, existing?.ModifyIndex, 409);
    }

    private static VariableAction ActionOf(ApiRequest request)
    {
        var query = request.Http.Request.Query;
        var actions = new[] { ("lock-acquire", VariableAction.Acquire), ("lock-renew", VariableAction.Renew), ("lock-release", VariableAction.Release) }.Where(a => query.ContainsKey(a.Item1)).ToList();
        return actions.Count switch
        {
            0 => VariableAction.Write,
            1 => actions[0].Item2,
            _ => throw ApiException.BadRequest("only one lock operation is possible at a time"),
        };
    }

    private static TimeSpan Or(TimeSpan? duration) => duration is null || duration == TimeSpan.Zero ? DefaultLockTime : duration.Value;

    private static bool May(ApiRequest request, string home, string path, string capability) => Requirement.OfVariable(home, path, capability).IsMetBy(request.Caller.Rights);

    private bool HasItems(VariableState variables, StoredVariable known, Dictionary<string, string> items)
    {
        if (!variables.Keys.ContainsKey(known.KeyId)) return false;
        var stored = keyring.Decrypt(variables, known);
        return stored.Count == items.Count && stored.All(item => items.GetValueOrDefault(item.Key) == item.Value);
    }

    private static VariableLockModel? LockOf(StoredVariable variable) => variable.Lock is { } held ? new VariableLockModel { Id = held.Id, Ttl = held.Ttl, LockDelay = held.Delay } : null;

    private static VariableModel ToModel(ApiRequest request, StoredVariable variable) => new()
    {
        Namespace = variable.Namespace,
        Path = variable.Path,
        CreateIndex = variable.CreateIndex,
        ModifyIndex = variable.ModifyIndex,
        CreateTime = Nanoseconds(variable.CreatedAt),
        ModifyTime = Nanoseconds(variable.ModifiedAt),

        // The ID of a lock lets its holder change the variable.
        Lock = request.Caller.Rights.IsManagement && VariableDecisions.HeldLock(variable, request.Time.GetUtcNow()) is not null ? LockOf(variable) : null,
    };

    private VariableModel WithItems(ApiRequest request, StoredVariable variable) => ToModel(request, variable) with { Items = keyring.Decrypt(StateOf(request), variable) };

    private static long Nanoseconds(DateTimeOffset time) => (time - DateTimeOffset.UnixEpoch).Ticks * TimeSpan.NanosecondsPerTick;

    // A region creates its first key when it needs one. Whoever lists or rotates keys expects one, as in Nomad.
    private async Task EnsureFirstKeyAsync(ApiRequest request)
    {
        if ((await request.ReadOnceAsync()).Operator.Variables.Keys.IsEmpty && keyring.Options.MasterKeyFile is not null)
            await keyring.GetCurrentAsync(request.Region, request.Aborted);
    }

    private async Task KeysAsync(ApiRequest request)
    {
        await EnsureFirstKeyAsync(request);

        // The index of the variables does not move when a key is added or deleted.
        var (state, index) = await request.ReadOperatorsAsync(s => s.ModifyIndex);
        await request.WriteJsonAsync(state.Variables.Keys.Values.OrderBy(key => key.CreateIndex).Select(ToModel).ToList(), index);
    }

    private static EncryptionKeyModel ToModel(EncryptionKey key) => new()
    {
        KeyId = key.Id,
        State = key.IsActive ? "active" : "inactive",
        CreateTime = Nanoseconds(key.CreatedAt),
        CreateIndex = key.CreateIndex,
        ModifyIndex = key.ModifyIndex,
    };

    private async Task RotateAsync(ApiRequest request)
    {
        await EnsureFirstKeyAsync(request);
        var created = keyring.Create(StateOf(request));
        var accepted = (CommandAccepted)await request.SendAnyAsync(new AddEncryptionKey(request.NewCommand(), created));
        foreach (var variable in request.Flag("full") ? StateOf(request).Variables.Values.Where(v => v.Data.Length > 0 && v.KeyId != created.Id) : [])
        {
            // A variable that changes meanwhile has the new key already.
            var encrypted = variable with { KeyId = created.Id, Data = keyring.Encrypt(created, variable.Namespace, variable.Path, keyring.Decrypt(StateOf(request), variable)) };
            var reply = await request.Region.SendAsync(new WriteVariable(request.NewCommand(), VariableAction.Write, encrypted, variable.ModifyIndex), request.Aborted);
            if (reply is CommandRefused refused && refused.Kind != RefusalKind.Conflict) throw ApiRequest.Refusal(refused);
        }

        await request.WriteJsonAsync(new KeyRotatedResponse(ToModel(StateOf(request).Keys.GetValueOrDefault(created.Id) ?? created), accepted.Index), accepted.Index);
    }

    private static async Task DeleteKeyAsync(ApiRequest request)
    {
        if (request.Parameter("force") is { Length: > 0 } force && !bool.TryParse(force, out _)) throw new ApiException(422, $"invalid force: expected true or false, found \"{force}\"");
        try
        {
            request.SetIndex(((CommandAccepted)await request.SendAnyAsync(new DeleteEncryptionKey(request.NewCommand(), request.Id, request.Flag("force")))).Index);
        }
        catch (ApiException e) when (e.Status == 404)
        {
            // What does not exist is deleted.
            request.SetIndex(request.Region.State.Index);
        }
        catch (ApiException e) when (e.Status == 400)
        {
            // Nomad's status for it.
            throw new ApiException(500, e.Message, e);
        }
    }
}
