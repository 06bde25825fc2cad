using System.Text.Json.Serialization;

namespace Actors.Api.Models;

/// <summary>
/// The items of the longest lists. The serializer runs its generated code only with options that have no converters and no encoder, unlike those of
/// <see cref="ApiJson"/>. So times in these models name their converter themselves, and the writer has the encoder.
/// </summary>
[JsonSerializable(typeof(AllocListStub))]
internal sealed partial class LongListJson : JsonSerializerContext;
