using System.Collections.Frozen;
using System.Runtime.Serialization;
using System.Text.Json;
using System.Text.Json.Serialization;
using Actors.Contracts.Serialization;
using Actors.Server.Leader;
using Actors.Server.Link;
using Actors.Server.Regions;
using Actors.Server.Serialization;
using Actors.Server.Storage.Raft;
using Actors.Server.Usage;
using Akka.Actor;
using Akka.Serialization;

namespace Actors.Server.Hosting;

/// <summary>A message between the servers of a region that is no command and no event: what a server tells another about itself and its clients.</summary>
internal interface IServerMessage;

/// <summary>The JSON of what servers tell each other.</summary>
[JsonSourceGenerationOptions(DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull, RespectNullableAnnotations = true)]
[JsonSerializable(typeof(ServerInfo))]
[JsonSerializable(typeof(WhoAreYou))]
[JsonSerializable(typeof(AskClock))]
[JsonSerializable(typeof(ClockIs))]
[JsonSerializable(typeof(ForgetServer))]
[JsonSerializable(typeof(FindLeader))]
[JsonSerializable(typeof(LeaderFound))]
[JsonSerializable(typeof(AskSnapshot))]
[JsonSerializable(typeof(SnapshotPart))]
[JsonSerializable(typeof(ServerLeaves))]
[JsonSerializable(typeof(StandAside))]
[JsonSerializable(typeof(NodeBeats))]
[JsonSerializable(typeof(SilenceReport))]
[JsonSerializable(typeof(CollectGarbage))]
[JsonSerializable(typeof(DeleteEvaluations))]
[JsonSerializable(typeof(GarbageCollected))]
[JsonSerializable(typeof(TakeRestartTurn))]
[JsonSerializable(typeof(RestartTurnAnswer))]
[JsonSerializable(typeof(TakeScheduleTurn))]
[JsonSerializable(typeof(ScheduleTurnAnswer))]
[JsonSerializable(typeof(SchedulesExplained))]
[JsonSerializable(typeof(GroupNeeded))]
[JsonSerializable(typeof(UsageForwarded))]
[JsonSerializable(typeof(ServicesAwaited))]
[JsonSerializable(typeof(ScalingExplained))]
[JsonSerializable(typeof(AskHistory))]
[JsonSerializable(typeof(HistoryFound))]
[JsonSerializable(typeof(LocateSession))]
[JsonSerializable(typeof(SessionHeld))]
[JsonSerializable(typeof(SessionUnknown))]
[JsonSerializable(typeof(SessionOpened))]
[JsonSerializable(typeof(OpenCall))]
[JsonSerializable(typeof(CallData))]
[JsonSerializable(typeof(CallCredit))]
[JsonSerializable(typeof(CallEnd))]
[JsonSerializable(typeof(CallInput))]
[JsonSerializable(typeof(CallInputTaken))]
[JsonSerializable(typeof(FindRegion))]
[JsonSerializable(typeof(RegionFound))]
[JsonSerializable(typeof(GreetRegion))]
[JsonSerializable(typeof(RegionGreeted))]
[JsonSerializable(typeof(RegionLed))]
[JsonSerializable(typeof(FindSharedObjects))]
[JsonSerializable(typeof(FindRollout))]
[JsonSerializable(typeof(RolloutFound))]
[JsonSerializable(typeof(SharedObjectsFound))]
[JsonSerializable(typeof(FindSharedServices))]
[JsonSerializable(typeof(SharedServicesFound))]
[JsonSerializable(typeof(List<RegionServer>))]
internal sealed partial class ServerJson : JsonSerializerContext;

/// <summary>Writes <see cref="IServerMessage"/>s under names with versions, so that servers of two releases understand each other while one is replaced.</summary>
internal sealed class ServerMessageSerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system)
{
    private readonly TimeProvider _time = ClockSetup.Of(system);

    private static readonly (string Manifest, Type Type)[] Known =
    [
        ("server-info/1", typeof(ServerInfo)),
        ("who-are-you/1", typeof(WhoAreYou)),
        ("ask-clock/1", typeof(AskClock)),
        ("clock-is/1", typeof(ClockIs)),
        ("forget-server/1", typeof(ForgetServer)),
        ("find-leader/1", typeof(FindLeader)),
        ("leader-found/1", typeof(LeaderFound)),
        ("ask-snapshot/1", typeof(AskSnapshot)),
        ("snapshot-part/1", typeof(SnapshotPart)),
        ("server-leaves/1", typeof(ServerLeaves)),
        ("stand-aside/1", typeof(StandAside)),
        ("node-beats/1", typeof(NodeBeats)),
        ("silence-report/1", typeof(SilenceReport)),
        ("collect-garbage/1", typeof(CollectGarbage)),
        ("delete-evaluations/1", typeof(DeleteEvaluations)),
        ("garbage-collected/1", typeof(GarbageCollected)),
        ("take-restart-turn/1", typeof(TakeRestartTurn)),
        ("restart-turn-answer/1", typeof(RestartTurnAnswer)),
        ("take-schedule-turn/1", typeof(TakeScheduleTurn)),
        ("schedule-turn-answer/1", typeof(ScheduleTurnAnswer)),
        ("schedules-explained/1", typeof(SchedulesExplained)),
        ("group-needed/1", typeof(GroupNeeded)),
        ("usage-forwarded/1", typeof(UsageForwarded)),
        ("services-awaited/1", typeof(ServicesAwaited)),
        ("scaling-explained/1", typeof(ScalingExplained)),
        ("ask-history/1", typeof(AskHistory)),
        ("history-found/1", typeof(HistoryFound)),
        ("locate-session/1", typeof(LocateSession)),
        ("session-held/1", typeof(SessionHeld)),
        ("session-unknown/1", typeof(SessionUnknown)),
        ("session-opened/1", typeof(SessionOpened)),
        ("open-call/1", typeof(OpenCall)),
        ("call-data/1", typeof(CallData)),
        ("call-credit/1", typeof(CallCredit)),
        ("call-end/1", typeof(CallEnd)),
        ("call-input/1", typeof(CallInput)),
        ("call-input-taken/1", typeof(CallInputTaken)),
        ("find-region/1", typeof(FindRegion)),
        ("region-found/1", typeof(RegionFound)),
        ("greet-region/1", typeof(GreetRegion)),
        ("region-greeted/1", typeof(RegionGreeted)),
        ("region-led/1", typeof(RegionLed)),
        ("find-shared-objects/1", typeof(FindSharedObjects)),
        ("find-rollout/1", typeof(FindRollout)),
        ("rollout-found/1", typeof(RolloutFound)),
        ("shared-objects-found/1", typeof(SharedObjectsFound)),
        ("find-shared-services/1", typeof(FindSharedServices)),
        ("shared-services-found/1", typeof(SharedServicesFound)),
    ];

    private static readonly FrozenDictionary<Type, string> ByType = Known.ToFrozenDictionary(k => k.Type, k => k.Manifest);

    private static readonly FrozenDictionary<string, Type> ByManifest = Known.ToFrozenDictionary(k => k.Manifest, k => k.Type);

    /// <summary>Never changed: it is on the wire.</summary>
    public override int Identifier => 2203;

    /// <summary>The types that it can write.</summary>
    public static IEnumerable<Type> Types => ByType.Keys;

    public override string Manifest(object o) => ByType.TryGetValue(o.GetType(), out var manifest)
        ? manifest
        : throw new SerializationException($"{o.GetType()} has no manifest: add it to {nameof(ServerMessageSerializer)} before it is sent");

    public override byte[] ToBinary(object obj)
    {
        using var clock = WireClock.By(_time);
        return JsonSerializer.SerializeToUtf8Bytes(obj, obj.GetType(), ServerJson.Default);
    }

    public override object FromBinary(byte[] bytes, string manifest)
    {
        if (!ByManifest.TryGetValue(manifest, out var type))
            throw new SerializationException($"no such manifest: \"{manifest}\" (was it sent by a newer version?)");
        using var clock = WireClock.By(_time);
        return JsonSerializer.Deserialize(bytes, type, ServerJson.Default) ?? throw new SerializationException($"\"{manifest}\" is null");
    }
}
