using System.Text.Json.Serialization;
using Actors.Client.Csi;
using Actors.Client.Tasks;
using Actors.Contracts.Allocations;
using Actors.Drivers;

namespace Actors.Client.State;

/// <summary>The JSON of what only the client itself reads again.</summary>
[JsonSourceGenerationOptions(DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(RestartTracker))]
[JsonSerializable(typeof(TaskHandle))]
[JsonSerializable(typeof(CsiMemory))]
[JsonSerializable(typeof(AllocationReport))]
[JsonSerializable(typeof(Dictionary<string, string>))]
internal sealed partial class StoreJson : JsonSerializerContext;
