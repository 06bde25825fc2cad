using System.Globalization;
using Actors.Api.Endpoints;
using Actors.Api.Explaining;
using Actors.Api.Http;
using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Contracts.Link;
using Actors.Contracts.Volumes;
using Actors.JobSpec;
using Actors.Operations.Volumes;
using Actors.Server.Backups.Repositories;
using Actors.Server.Volumes;
using Actors.State;
using Actors.State.Access;
using Actors.State.Volumes;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Api.Volumes;

/// <summary>The content of host volumes. Operations are stored and answered at once. The leader carries them out.</summary>
internal static class VolumeDataEndpoints
{
    private const string One = "/v1/volume/host/{id}";

    /// <summary>The node refuses an import much earlier if its disk is too small.</summary>
    private const long MaxImportBytes = 1L << 40;

    public static void Map(ApiRoutes routes)
    {
        routes.Group = "Volumes";
        routes.Get("/v1/volumes/data", "Lists the backups, operations and problems of host volumes", ListAsync).Answers<List<VolumeDataModel>>();
        routes.Put($"{One}/backup", "Backs up a volume", request => BeginAsync(request, VolumeOperationKind.Backup)).Answers<OperationResponse>();
        routes.Put($"{One}/verify", "Verifies a backup", request => BeginAsync(request, VolumeOperationKind.Verify)).Answers<OperationResponse>();
        routes.Put($"{One}/restore", "Restores a backup", request => BeginAsync(request, VolumeOperationKind.Restore)).Answers<OperationResponse>();
        routes.Put($"{One}/restore-as", "Restores a backup into a new volume", RestoreAsNewAsync).Answers<OperationResponse>();
        routes.Put($"{One}/restore-copy", "Restores a copy that a node has", RestoreCopyAsync).Answers<OperationResponse>();
        routes.Put($"{One}/merge-copy", "Adds the files that only a copy has, or lists them with dry_run", MergeCopyAsync).Answers<MergeResult>();
        routes.Put($"{One}/open", "Opens the database of a volume as it was at a time", OpenAsync).Answers<OperationResponse>();
        routes.Delete($"{One}/copy", "Lets a node delete its copy after some days", DiscardCopyAsync);
        routes.Put("/v1/operator/backups/reset", "Forgets the backups that the target lacks", ResetAsync).Answers<ForgottenBackupsModel>();
        routes.Put($"{One}/move", "Moves a volume to another node", request => BeginAsync(request, VolumeOperationKind.Move)).Answers<OperationResponse>();
        routes.Put($"{One}/failover", "Makes the standby of a volume its primary", FailoverEndpoint.AnswerAsync).Answers<FailoverResponse>();
        routes.Put($"{One}/upgrade", "Converts the database of a volume for another major version", UpgradeAsync).Answers<OperationResponse>();
        routes.Delete($"{One}/operation", "Cancels the operation of a volume", CancelAsync);
        routes.Put($"{One}/backup-settings", "Sets how a volume is backed up", ConfigureAsync).Takes<BackupSettings>().Answers<BackupSettings>();
        routes.Get($"{One}/files", "Exports the files of a volume as a tar archive", ExportAsync);
        routes.Put($"{One}/files", "Replaces the files of a volume by a tar archive", ImportAsync).Answers<OperationResponse>();
        routes.Get($"{One}/repository", "Reads the address and the password of a volume's backups", RepositoryAsync).Answers<RepositoryModel>();
    }

    private static async Task ListAsync(ApiRequest request)
    {
        var (state, index) = await request.ReadAsync(WatchTarget.Nodes);
        var (query, id) = (request.Query, request.Parameter("id"));
        var models = from volume in state.Operator.HostVolumes.Values
                     where (query.AllNamespaces ? request.Sees(volume.Namespace) : volume.Namespace == query.Namespace) && (id.Length == 0 || id == volume.Id)
                     select VolumeDataModel.Of(state, volume, request.Region.HasBackupTarget, request.Time.GetUtcNow());
        await request.WriteExplanationAsync(state, models.ToList(), index);
    }

    private static async Task BeginAsync(ApiRequest request, VolumeOperationKind kind)
    {
        var state = await request.ReadOnceAsync();
        state = await PrepareAsync(request, state, VolumeEndpoints.Find(request, state), kind);
        await BeginAsync(request, state, ReadOrder(request, state, kind));
    }

    /// <summary>Checks the target of backups, if the operation needs it.</summary>
    /// <returns>The state on which to plan the operation.</returns>
    public static async Task<RegionState> PrepareAsync(ApiRequest request, RegionState state, HostVolume volume, VolumeOperationKind kind)
    {
        if (kind != VolumeOperationKind.Move) DemandTarget(request);
        return kind is VolumeOperationKind.Restore or VolumeOperationKind.Verify ? await AuditAsync(request, state, volume) : state;
    }

    /// <summary>Stores an operation, or only plans it. The web page calls this too.</summary>
    /// <returns>The volumes with their operation.</returns>
    /// <exception cref="VolumeException">The operation is not possible.</exception>
    public static async Task<IReadOnlyList<HostVolume>> OrderAsync(ApiRequest request, RegionState state, string volumeId, VolumeOrder order, bool isDryRun) =>
        isDryRun ? Plan(request, state, volumeId, order) : await ChangeAsync(request, current => Plan(request, current, volumeId, order));

    private static async Task RestoreCopyAsync(ApiRequest request)
    {
        var state = await request.ReadOnceAsync();
        VolumeEndpoints.Find(request, state);
        await BeginAsync(request, state, ReadOrder(request, state, VolumeOperationKind.Restore) with { CopyGeneration = ReadGeneration(request) });
    }

    /// <summary>The web UI calls this too. The result names files, as an export does.</summary>
    public static Task<MergeResult> MergeAsync(ApiRequest request, HostVolume volume, long generation, bool isDryRun)
    {
        DemandFiles(request, volume, Capabilities.MountReadWrite);
        return new CopyMerge(request.Region, volume, generation, request.Time).RunAsync(isDryRun, request.Aborted);
    }

    private static async Task MergeCopyAsync(ApiRequest request)
    {
        var volume = VolumeEndpoints.Find(request, await request.ReadOnceAsync());
        await request.WriteJsonAsync(await MergeAsync(request, volume, ReadGeneration(request), request.Flag("dry_run")));
    }

    private static async Task OpenAsync(ApiRequest request)
    {
        var state = await request.ReadOnceAsync();
        VolumeEndpoints.Find(request, state);
        DemandTarget(request);
        if (request.Parameter("to") is "" or VolumeOrder.Latest) throw ApiException.BadRequest("to: expected a time such as 14:02:31Z, or an age such as 5m");
        state = await AuditAsync(request, state, VolumeEndpoints.Find(request, state));
        await BeginAsync(request, state, new VolumeOrder(VolumeOperationKind.Open) { To = request.Parameter("to") });
    }

    // The image reads all rows, and writes those that the job then has.
    private static async Task UpgradeAsync(ApiRequest request)
    {
        var state = await request.ReadOnceAsync();
        var volume = VolumeEndpoints.Find(request, state);
        DemandFiles(request, volume, Capabilities.MountReadWrite);
        request.Demand(Requirement.InNamespace(volume.Namespace, Capabilities.SubmitJob));
        var upgrade = new DatabaseUpgrade(request.Parameter("image"), request.Parameter("folder"))
        {
            DataFolder = Text("data_folder"),
            Migration = Text("migration"),
        };
        if (UpgradeRules.WhyInvalid(upgrade) is { } invalid) throw ApiException.BadRequest(invalid);
        await BeginAsync(request, state, new VolumeOrder(VolumeOperationKind.Upgrade) { Upgrade = upgrade });

        string? Text(string name) => request.Parameter(name) is { Length: > 0 } text ? text : null;
    }

    // The record and its operation are stored together, and the node first offers the restored files. So no task finds the volume empty.
    private static async Task RestoreAsNewAsync(ApiRequest request)
    {
        var state = await request.ReadOnceAsync();
        DemandFiles(request, VolumeEndpoints.Find(request, state), Capabilities.MountReadOnly);
        DemandTarget(request);
        state = await AuditAsync(request, state, VolumeEndpoints.Find(request, state));
        var order = ReadOrder(request, state, VolumeOperationKind.Restore) with { Source = VolumeEndpoints.Find(request, state) };
        var wanted = order.NewVolume(Guid.NewGuid(), request.Parameter("name"));
        if (HostVolumeValidator.Validate(wanted, registers: false) is [var invalid, ..]) throw ApiException.BadRequest(invalid.Message);
        DemandFiles(request, wanted, Capabilities.MountReadWrite);

        var (volumes, problem) = order.PlanNew(state, wanted, request.Time.GetUtcNow());
        if (volumes.Count == 0) throw new VolumeException(problem);
        await new VolumeRecords(request.Region, request.Time).AddAsync(volumes[0], request.Aborted);
        await AnswerAsync(request, state, volumes);
    }

    private static async Task DiscardCopyAsync(ApiRequest request)
    {
        var state = await request.ReadOnceAsync();
        var (volume, generation) = (VolumeEndpoints.Find(request, state), ReadGeneration(request));
        if (volume.IsDisputed()) throw new VolumeException(VolumeCopies.Problem(state, volume)!);
        var found = state.CopiesOf(volume).FirstOrDefault(copy => copy.Copy.Generation == generation)
            ?? throw ApiException.NotFound(VolumeCopies.NoSuchCopy(volume, generation));
        await request.Region.AskAboutCopyAsync(found.Node.Id, StreamMethods.DiscardVolumeCopy, volume, generation, request.Aborted);
    }

    private static async Task ResetAsync(ApiRequest request)
    {
        DemandTarget(request);
        await request.ReadOnceAsync();
        try
        {
            var audit = request.Http.RequestServices.GetRequiredService<BackupAudit>();
            await request.WriteJsonAsync(new ForgottenBackupsModel(await audit.ResetAsync(request.Flag("dry_run"), request.Aborted)));
        }
        catch (Exception e) when (e is IOException or HttpRequestException)
        {
            throw Unreadable(e);
        }
    }

    /// <returns>The state that says which backups of the volume and its companions the target has now.</returns>
    private static async Task<RegionState> AuditAsync(ApiRequest request, RegionState state, HostVolume volume)
    {
        if (request.Http.RequestServices.GetService<BackupAudit>() is not { } audit) return state;
        try
        {
            await audit.RunAsync(state.WithCompanions(volume), request.Aborted);
            return request.Region.State;
        }
        catch (Exception e) when (e is IOException or HttpRequestException)
        {
            throw Unreadable(e);
        }
    }

    private static VolumeException Unreadable(Exception cause) => new($"Cannot read the target of backups. {cause.Message}", cause);

    private static void DemandTarget(ApiRequest request)
    {
        if (!request.Region.HasBackupTarget) throw ApiException.BadRequest(BackupRepositories.NoTarget);
    }

    private static long ReadGeneration(ApiRequest request) =>
        long.TryParse(request.Parameter("generation"), NumberStyles.None, CultureInfo.InvariantCulture, out var generation)
            ? generation
            : throw ApiException.BadRequest($"generation: found \"{request.Parameter("generation")}\", expected the number of a copy");

    private static async Task BeginAsync(ApiRequest request, RegionState state, VolumeOrder order)
    {
        var volumes = await OrderAsync(request, state, VolumeEndpoints.Find(request, state).Id, order, request.Flag("dry_run"));
        await AnswerAsync(request, state, volumes);
    }

    private static VolumeOrder ReadOrder(ApiRequest request, RegionState state, VolumeOperationKind kind)
    {
        var order = new VolumeOrder(kind) { At = request.Parameter("at"), IsAlone = request.Flag("only"), IsMachineOff = request.Flag("machine_is_off") };
        if (kind == VolumeOperationKind.Restore && request.Parameter("to") is { Length: > 0 } to)
        {
            if (order.At.Length > 0 && to != VolumeOrder.Latest) throw ApiException.BadRequest("to: a time cannot be combined with at");
            order = order with { To = to };
        }

        if (request.Parameter("node_id") is { Length: > 0 } node)
        {
            var isKnown = NodeId.TryParse(node, out var id) && state.FindNode(id) is not null;
            order = order with { NodeId = isKnown ? id.ToString() : throw ApiException.BadRequest($"node_id: there is no node \"{node}\"") };
        }

        if (request.Parameter("max_pause") is { Length: > 0 } pause)
            order = order with { MaxPause = GoDuration.TryParse(pause, out var max) ? max : throw ApiException.BadRequest("max_pause: expected a duration") };
        if (kind != VolumeOperationKind.Restore || request.Parameter("source_id") is not { Length: > 0 } sourceId) return order;

        // A copy shows the files of its source, as an export does.
        var source = state.Operator.HostVolumes.GetValueOrDefault(sourceId);
        if (source is null || !request.Sees(source.Namespace)) throw ApiException.NotFound("source_id: volume not found");
        DemandFiles(request, source, Capabilities.MountReadOnly);
        return order with { Source = source };
    }

    private static IReadOnlyList<HostVolume> Plan(ApiRequest request, RegionState state, string volumeId, VolumeOrder order)
    {
        var volume = state.Operator.HostVolumes.GetValueOrDefault(volumeId) ?? throw ApiException.NotFound("volume not found");
        if (order.Source is not null || order.Kind == VolumeOperationKind.Import) DemandFiles(request, volume, Capabilities.MountReadWrite);
        var (volumes, problem) = order.Plan(state, volume, Guid.NewGuid(), request.Time.GetUtcNow());
        return volumes.Count > 0 ? volumes : throw new VolumeException(problem);
    }

    private static Task AnswerAsync(ApiRequest request, RegionState state, IReadOnlyList<HostVolume> volumes)
    {
        var operation = volumes[0].Data!.Operation!;
        var text = VolumeTexts.DescribeOperation(state, volumes, request.Time.GetUtcNow());
        var replay = volumes.Select(volume => volume.Data!.Operation!.Replay).FirstOrDefault(found => found is not null);
        var response = new OperationResponse(operation.Id, operation.Backup?.Id, operation.IsMachineOff, text)
        {
            VolumeId = volumes[0].Id,
            To = replay is null ? "" : replay.To?.ToString("O", CultureInfo.InvariantCulture) ?? VolumeOrder.Latest,
        };
        return request.WriteJsonAsync(response, request.Region.State.Index);
    }

    private static Task CancelAsync(ApiRequest request) => ChangeAsync(request, state =>
    {
        var (volumes, problem) = VolumeOperations.Cancel(state, VolumeEndpoints.Find(request, state), request.Time.GetUtcNow());
        return volumes.Count > 0 ? volumes : throw new VolumeException(problem);
    });

    private static async Task ConfigureAsync(ApiRequest request)
    {
        var settings = await request.ReadJsonAsync<BackupSettings>(64 * 1024, "the settings of backups");
        if (HostVolumeValidator.ProblemsOf(settings).FirstOrDefault().Text is { } problem) throw ApiException.BadRequest(problem);
        await ChangeAsync(request, state =>
        {
            var volume = VolumeEndpoints.Find(request, state);
            if (volume.Backup == settings) return [];
            if (settings.HasCommands()) request.Demand(Requirement.InNamespace(volume.Namespace, Capabilities.AllocExec));
            return [volume with { Backup = settings }];
        });
        await request.WriteJsonAsync(settings, request.Region.State.Index);
    }

    private static async Task ExportAsync(ApiRequest request)
    {
        var state = await request.ReadOnceAsync();
        var volume = VolumeEndpoints.Find(request, state);
        DemandFiles(request, volume, Capabilities.MountReadOnly);
        if (state.NodeOf(volume) is { } node && VolumeOperations.WhyUnsupported(node) is { } unsupported) throw ApiException.BadRequest(unsupported);
        var work = new VolumeWork([volume with { Backup = volume.Backup is { } settings ? settings with { Dump = [] } : null }]);
        await using var call = await request.Region.OpenAsync(NodeId.Parse(volume.NodeId), VolumeMethods.Export, work, request.Aborted);

        // An error after the first bytes breaks the connection, so that nobody takes a part for the whole.
        request.Http.Response.ContentType = "application/x-tar";
        await foreach (var piece in call.ReadAllAsync(request.Aborted)) await request.Http.Response.Body.WriteAsync(piece, request.Aborted);
    }

    private static async Task ImportAsync(ApiRequest request)
    {
        if (request.Http.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } limit) limit.MaxRequestBodySize = MaxImportBytes;
        var state = await request.ReadOnceAsync();
        var staged = Plan(request, state, VolumeEndpoints.Find(request, state).Id, new VolumeOrder(VolumeOperationKind.Import))[0];
        var (operation, node) = (staged.Data!.Operation!, NodeId.Parse(staged.NodeId));
        await using (var call = await request.Region.OpenAsync(node, VolumeMethods.Import, new VolumeWork([staged]), request.Aborted))
        {
            // After a refusal the rest is still read: most callers see no answer before they have sent everything.
            var (buffer, isWanted) = (new byte[1 << 16], true);
            while (await request.Http.Request.Body.ReadAsync(buffer, request.Aborted) is > 0 and var read)
                isWanted = isWanted && await call.TryWriteAsync(buffer.AsMemory(0, read), request.Aborted);
            await call.FinishAsync(request.Aborted);
        }

        await AnswerAsync(request, state, await ChangeAsync(request, current =>
        {
            var volume = VolumeEndpoints.Find(request, current);
            var obstacle = volume.Generation == staged.Generation
                ? VolumeOperations.Obstacle(current, volume, operation)
                : $"Volume {volume.Name} was moved or restored during the upload. Try again";
            return obstacle is null ? [volume.With(operation)] : throw new VolumeException(obstacle);
        }));
    }

    // Also for a volume that was deleted: its backups stay in the target.
    private static Task RepositoryAsync(ApiRequest request)
    {
        if (!Guid.TryParseExact(request.Id, "D", out _)) throw ApiException.NotFound("volume not found");
        DemandTarget(request);
        var (address, password) = request.Http.RequestServices.GetRequiredService<BackupRepositories>().Describe(request.Id);
        return request.WriteJsonAsync(new RepositoryModel(address, password));
    }

    private static void DemandFiles(ApiRequest request, HostVolume volume, string capability) =>
        request.Demand(new Requirement(AccessKinds.HostVolume, volume.Name, [.. new[] { capability, Capabilities.MountReadWrite }.Distinct()]));

    private static Task<IReadOnlyList<HostVolume>> ChangeAsync(ApiRequest request, Func<RegionState, IEnumerable<HostVolume>> change) =>
        new VolumeRecords(request.Region, request.Time).ChangeAsync(change, request.Aborted);
}
